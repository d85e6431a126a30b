# Prometheus alert rules. Each cluster is one scrape job whose name starts with "witan".
groups:
  - name: witan
    rules:
      # One alert for each entry of the schedulers' problem list. In an outage, every worker would add its own.
      # Without a director the list has gaps, so no alert ends then, unless the cluster is no longer scraped.
      - alert: WitanProblem
        expr: max by (job, kind, severity, subject, node) (witan_problem{role="scheduler"})
          or on (job, kind, subject, node)
          (max by (job, kind, severity, subject, node) (ALERTS{alertname="WitanProblem", alertstate="firing"})
          and on (job) up{role="scheduler"} unless on (job) witan_director == 1)
        for: 1m
        labels:
          severity: '{{ if eq $labels.severity "critical" }}critical{{ else }}warning{{ end }}'
        annotations:
          summary: "{{ $labels.kind }}: {{ $labels.subject }}"
          description: "`witan status` on a scheduler has the details and the remedy."

      - alert: WitanCertificateExpiring
        expr: witan_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The HTTPS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Renew public_cert_file, then reload the scheduler."

      - alert: WitanDiskFilling
        expr: predict_linear(witan_disk_free_bytes[1h], 4 * 3600) < 0
          and witan_disk_free_bytes < witan_disk_size_bytes * 0.2
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "At this rate, the disk of {{ $labels.instance }} is full within four hours"
          description: "Free some space on the disk of its data directory."

      - alert: WitanSchedulerDown
        expr: up{job=~"witan.*", role="scheduler"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Scheduler {{ $labels.instance }} cannot be scraped"
          description: "Run `witan doctor` on it. If it is healthy, check the token and the CA of this scrape job."

      - alert: WitanQuorumLost
        expr: max by (job) (witan_director_state{state=~"no-quorum|loss-unconfirmed"}) == 1
          unless on (job) witan_director == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A majority of the voters is unreachable, so no job is scheduled"
          description: "Bring the voters back. `witan director` lists them."

      - alert: WitanUnavailable
        expr: group by (job) (up{job=~"witan.*", role="scheduler"})
          unless on (job) witan_health{role="scheduler", level="unavailable"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No scheduler reports that the cluster can schedule jobs"
          description: "Run `witan doctor` on a scheduler."

      - alert: WitanDegraded
        expr: witan_health{level="degraded"} == 1 and on (job, instance) witan_director == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The cluster schedules jobs, but needs repair"
          description: "`witan status` on {{ $labels.instance }} names the problem."

      # The problem list leaves out a planned absence, such as during a maintenance window.
      - alert: WitanWorkerDown
        expr: max by (job) (witan_workers{state="disconnected"}) > 0
          and on (job) witan_problem{kind=~"(worker|scheduler)-(down|disconnected)|reboot-failed"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Workers lost without a graceful stop: {{ $value }}"
          description: "See `witan workers`. Restart each one, or run `witan node remove NAME` if it will not return."

      - alert: WitanWorkerUnusable
        expr: max by (job, state) (witan_workers{state=~"unhealthy|incompatible"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Workers that are {{ $labels.state }}: {{ $value }}"
          description: "`witan workers` shows the reason."

      - alert: WitanNoCapacity
        expr: witan_jobs{state="queued"} > 0
          and on (job, instance) witan_director == 1
          and on (job, instance) witan_cluster_slots == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Jobs are queued, but no worker accepts jobs"
          description: "Start or enable a worker."

      - alert: WitanCalendarFailed
        expr: max by (job, entry) (witan_calendar_failed) == 1
        labels:
          severity: warning
        annotations:
          summary: "The latest run of the calendar entry {{ $labels.entry }} failed"
          description: "See `witan calendar show {{ $labels.entry }}` and `witan jobs --failed`. A run that succeeds clears this."

      - alert: WitanFrequentElections
        expr: max by (job) (changes(witan_epoch_term{role="scheduler"}[15m])) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The director changes frequently"
          description: "Check the disks of the schedulers and the network between them."

      - alert: WitanDiskErrors
        expr: increase(witan_disk_errors_total[10m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Disk writes fail on {{ $labels.instance }}"
          description: "Read its journal. The disk may be full."

      - alert: WitanSlowDisk
        expr: histogram_quantile(0.9, rate(witan_sync_seconds_bucket[5m])) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Disk syncs on {{ $labels.instance }} take more than 0.5 s"
          description: "Move data_dir to a faster or less busy disk."
