// SPDX-License-Identifier: BSD-3-Clause
// With priority inheritance, the kernel reads the owner of a mutex from its memory. qemu-user does
// not convert its byte order, so a thread would wait for ever. Linked into a program, this acts as
// a kernel without priority inheritance.
#include <pthread.h>

#include <cerrno>

extern "C" int pthread_mutexattr_setprotocol(pthread_mutexattr_t*, int) noexcept { return ENOTSUP; }
