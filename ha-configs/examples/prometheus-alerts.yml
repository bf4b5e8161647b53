# Alert rules for Prometheus about the spare ring and the quorum disk, for the metrics in diskhb/doc/admin/metrics.md.
# Load the file with rule_files in prometheus.yml. Check it with: promtool check rules prometheus-alerts.yml
#
# "critical": the cluster is in danger now, or at the next failure. "warning": look at it today.
groups:
  - name: diskhb
    rules:
      - alert: DiskhbNotProtected
        # The maintenance of one node shows on all, so give each cluster a job of its own.
        expr: diskhb_protection{state="not protected"} == 1 unless on(job) diskhb_maintenance == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} finds its cluster not protected"
          description: A failure of the network could split the cluster now. diskhb status names the cause and the remedy.
      - alert: DiskhbDegraded
        expr: diskhb_protection{state=~"degraded|unknown"} == 1 unless on(job) diskhb_maintenance == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} finds its cluster {{ $labels.state }}"
          description: Something needs repair. diskhb status names it.
      - alert: DiskhbDaemonDown
        # diskhb_up is also 0 for a daemon that a node does not use. If some nodes have no ring, exclude them here.
        expr: diskhb_up{daemon="diskhbd"} == 0 unless on(instance) diskhb_maintenance == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: diskhbd does not answer on {{ $labels.instance }}
          description: The ring does not work on this node. If the network fails now, the node leaves the cluster.
            See systemctl status diskhbd.
      - alert: DiskhbQuorumDaemonDown
        # Only where the daemon has run: it is optional.
        expr: >-
          diskhb_up{daemon="diskhb-quorumd"} == 0 and on(instance) count_over_time(diskhb_quorum_ready[7d]) > 0
          unless on(instance) diskhb_maintenance == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: diskhb-quorumd does not answer on {{ $labels.instance }}
          description: The quorum device does not vote for this node. After the next failure the cluster may lose quorum.
            See systemctl status diskhb-quorumd.
      - alert: DiskhbMaintenanceForgotten
        expr: diskhb_maintenance == 1
        for: 12h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been in maintenance for 12 hours"
          description: Neither ring nor quorum device protects this node. After the work on the storage, run
            diskhb maintenance off there.
      - alert: DiskhbRingDown
        expr: diskhb_ring_state{state="running"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The ring {{ $labels.ring }} does not run on {{ $labels.instance }}
          description: If the network fails now, the node leaves the cluster. diskhb status shows the reason.
      - alert: DiskhbReceiveVolumeDown
        # Between two sites.
        expr: diskhb_receive_state{state="running"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot read the copies of the other site's writes: {{ $labels.volume }}"
          description: The ring does not hear the other site. diskhb status shows the reason.
      - alert: DiskhbPeerSilent
        expr: diskhb_peer_alive == 0 unless on(job, name) diskhb_maintenance == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not hear node {{ $labels.node }} over the ring {{ $labels.ring }}"
          description: Node {{ $labels.node }} is down, its diskhbd does not run, or it cannot reach the volume. If the
            node is up, run diskhb status on it.
      - alert: DiskhbPeerCutOff
        expr: >-
          diskhb_peer_alive == 1 and diskhb_peer_hears_this_node == 0
          and on(instance, ring) diskhb_ring_state{state="running"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} does not hear {{ $labels.instance }} over the ring {{ $labels.ring }}
          description: The ring works in one direction only, so Corosync cannot use it. Check the paths of both nodes to
            the volume.
      - alert: DiskhbVolumeSlow
        expr: diskhb_ring_io_pending_seconds > 2
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: The volume of the ring {{ $labels.ring }} does not answer {{ $labels.instance }}
          description: Check the storage and the paths to it. The ring is down until the volume answers.
      - alert: DiskhbFramesLost
        expr: rate(diskhb_peer_frames_lost_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} loses packets from node {{ $labels.node }} on the ring {{ $labels.ring }}"
          description: The volume is too slow for the traffic, or another program writes to it. The counters lost_lapped,
            lost_damaged and lost_gap in diskhb status -v show the cause.
      - alert: DiskhbNodeListOld
        expr: diskhb_node_list_current == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: diskhbd on {{ $labels.instance }} uses an old node list
          description: corosync.conf has changed. Run systemctl reload diskhbd there.
      - alert: DiskhbQuorumNotReady
        expr: diskhb_quorum_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: diskhb-quorumd on {{ $labels.instance }} cannot vote
          description: After the next failure the cluster may lose quorum. diskhb quorum status shows the reason.
      - alert: DiskhbQuorumVolumeLost
        expr: diskhb_quorum_volume_ok == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use a quorum volume: {{ $labels.volume }}"
          description: The vote needs more than half of the volumes. diskhb quorum status shows the reason.
      - alert: DiskhbInterfaceImpaired
        expr: diskhb_ring_interface_ok == 0 and on(instance, ring) diskhb_ring_state{state="running"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The interface {{ $labels.ring }} on {{ $labels.instance }} is down, or lacks its address or a route
          description: Corosync may be unable to use the ring. diskhb status shows the reason.
      - alert: DiskhbDrillOverdue
        # Two weekly drills were missed. Also fires on a node with a ring if no drill has ever passed, or if that is not known.
        expr: >-
          diskhb_up{daemon="diskhbd"} == 1
          unless on(instance) abs(time() - diskhb_drill_last_passed_timestamp_seconds) <= 15 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: No fire drill has passed on {{ $labels.instance }} for 15 days
          description: It is not known whether the ring would carry the cluster. Run diskhb drill, or see
            journalctl -u diskhb-drill on all nodes.
      - alert: DiskhbRingStandsBack
        expr: diskhb_path_ring_stands_back == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Neither network nor ring joins {{ $labels.instance }} and node {{ $labels.node }}
          description: The network is lost, and the ring has closed or stands back, so the cluster has split. diskhb
            status shows the reason. Repair the network.
      - alert: DiskhbNetworkAvoided
        # Also fires for a fault that comes and goes.
        expr: max_over_time(diskhb_path_avoided_links[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The network from {{ $labels.instance }} to node {{ $labels.node }} is faulty
          description: Corosync depends on duplicates over the ring. diskhb status and the journal name the fault.
      - alert: DiskhbPathRuleIneffective
        expr: diskhb_path_problems > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: diskhbd on {{ $labels.instance }} cannot choose between network and ring as configured
          description: diskhb check shows the reason and the remedy.
      # Each node reports the following, so they are joined by job. An action can be over before the next scrape, so each
      # alert lasts for 15 minutes at least.
      - alert: DiskhbRingClosed
        expr: >-
          max by(job, name) (diskhb_action_ring_closed) == 1
          or abs(time() - max by(job, name) (diskhb_action_ring_closed_timestamp_seconds)) < 900
        labels: {severity: critical}
        annotations:
          summary: diskhb has closed the ring because of {{ $labels.name }}
          description: The cluster then acts as without diskhb, and may fence a node. diskhb history tells why.
      - alert: DiskhbNodeFenced
        expr: abs(time() - max by(job, name, reason) (diskhb_action_fenced_timestamp_seconds)) < 900
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.name }} was fenced'
          description: diskhb history tells who asked for it, and what had happened before.
      - alert: DiskhbFencingFailed
        # It ends when a later attempt succeeds.
        expr: >-
          abs(time() - max by(job, name) (diskhb_action_fencing_failed_timestamp_seconds)) < 900
          unless max by(job, name) (diskhb_action_fenced_timestamp_seconds)
          >= max by(job, name) (diskhb_action_fencing_failed_timestamp_seconds)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} could not be fenced"
          description: Its services cannot start elsewhere until it is. Check its fence device; diskhb history has the error.
