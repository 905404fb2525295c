groups:
  - name: trial
    interval: 5s
    rules:
      - record: instance:trial_cpus:count
        expr: count by (instance) (node_cpu_seconds_total{job="node",mode="idle"})
      # Fires throughout, so that a system that evaluates nothing fails the trial.
      - alert: TrialWatchdog
        expr: max_over_time(instance:trial_cpus:count{instance="node-1:9100"}[5m]) > 0
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} CPUs'
  - name: trial-hosts
    rules:
      - alert: TrialTargetDown
        expr: up{job="node"} == 0
      - alert: TrialCounterReset
        expr: resets(node_context_switches_total[1h]) > 0
      - alert: TrialBusyCpu
        expr: avg by (instance) (rate(node_cpu_seconds_total{mode="user"}[5m])) > 0.9
        for: 5m
