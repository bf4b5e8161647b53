# SPDX-License-Identifier: BSD-3-Clause
# Pacemaker looks for resource agents below OCF_ROOT (OCF resource agent API 1.1). An alert agent
# can be any program.
set(DISKHB_OCF_ROOT /usr/lib/ocf CACHE PATH "OCF_ROOT of the cluster's resource agents")
install_for_prefix(PROGRAM ${DISKHB_OCF_ROOT}/resource.d/diskhb resource-agents ring quorum copy)
install_for_prefix(FILE ${DISKHB_OCF_ROOT}/lib/diskhb resource-agents diskhb-agent.sh)
install(PROGRAMS diskhb-alert DESTINATION sbin COMPONENT resource-agents)
