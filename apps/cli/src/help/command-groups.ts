/** The top-level commands by task, each with a summary that fits one line of the help. */

/** Summaries by command. A heading ends in `commands:`, by which the release recorder finds it. */
export const COMMAND_GROUPS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Setup commands:': {
    start: 'run the whole system on this machine',
    service: 'run that system as a systemd service',
    reload: 'apply changed files to that system',
    join: 'add machines to a running system',
    deploy: 'generate a deployment for several machines',
    'check-config': 'check a prometheus.yml, targets or receivers',
    import: 'copy the history of a Prometheus',
  },
  'Query commands:': {
    query: 'evaluate a PromQL expression',
    top: 'rank hosts by a metric',
    changes: 'list the series that changed most',
    watch: 'print reports as they arrive',
    hosts: 'list, retire and delete hosts',
    series: 'list and delete series',
    targets: 'list scrape targets',
    dashboards: 'import, list and delete dashboards',
  },
  'Alerting commands:': {
    alerts: 'list alerts and their history, and test receivers',
    rules: 'manage alerting and recording rules',
    silence: 'add, list and end silences',
  },
  'Configuration and security commands:': {
    config: 'read, change and roll back settings',
    access: 'manage tokens and roles',
    certs: 'manage the CA and certificates',
  },
  'Diagnostic commands:': {
    status: 'show the brokers, the load and any problems',
    health: 'exit with 1 if there is a problem',
    losses: 'list and accept losses of history',
    clock: "show and confirm the brokers' clocks",
    'ha-pairs': 'list and fail over Prometheus HA pairs',
    debug: 'collect the state of all brokers for a bug report',
  },
  'Storage and backup commands:': {
    store: 'back up, restore, export, import and move data',
    retention: 'apply a changed retention to stored history',
    snapshot: "save or verify a snapshot on a broker's disk",
    keys: 'explain Redis keys',
    'forget-host': 'delete one host through a broker',
  },
  'Cluster commands:': {
    members: 'list and remove brokers',
    partitions: 'list partitions with their leaders',
    plan: 'preview the moves of a change',
    weight: "set a broker's share of partitions",
    maintenance: 'prepare a broker for a restart',
    lead: "choose a partition's leader",
    moves: 'pause, resume or throttle partition moves',
    leave: 'remove a broker without a confirmation',
    finalise: 'end the hold on an upgrade',
    recover: 'recover from the loss of a quorum',
  },
  'Process commands:': {
    agent: "run an agent that reports this machine's metrics",
    broker: 'run a broker',
    gateway: 'run a visualization gateway',
    'config-sync': 'run config-sync',
  },
  'Other commands:': {
    completion: 'print a completion script for bash, zsh or fish',
    version: 'print the version and the commit',
    help: 'show the help of a command',
  },
};
