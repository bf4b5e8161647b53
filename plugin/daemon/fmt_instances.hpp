// SPDX-License-Identifier: BSD-3-Clause
// For the precompiled headers. With fmt 9, each source that logs would compile all of fmt's
// formatting again, although the library has it. Later versions declare that themselves.
#pragma once

#include <fmt/format.h>

#if FMT_VERSION / 10000 == 9
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::format_args, fmt::detail::locale_ref);
#endif
