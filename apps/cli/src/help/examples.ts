/** The examples in the help. A test parses each one, and requires one for every command. */

/** A sentence that states the purpose, and a shell command. */
export type Example = readonly [purpose: string, line: string];

/** By the words after `ringwatch`. A group without an entry shows examples of its subcommands. */
export const EXAMPLES: Readonly<Record<string, readonly Example[]>> = {
  '': [
    ['Run the system with 50 synthetic hosts', 'ringwatch start --demo 50'],
    ['Find the busiest hosts', 'ringwatch top cpu'],
    ['Keep 90 days of history', 'ringwatch config set brokers/settings historyRetentionMs=90d'],
    ['Show the flags and examples of a command', 'ringwatch help config set'],
  ],
  start: [
    ['Run the system with 50 synthetic hosts', 'ringwatch start --demo 50'],
    ['Use one process, and accept other machines', 'ringwatch start --single --listen 0.0.0.0'],
    ['Scrape an exporter', 'ringwatch start --scrape node=http://localhost:9100/metrics'],
  ],
  'service install': [
    [
      'Keep the system of a folder running, also after a reboot',
      'ringwatch service install --data .ringwatch',
    ],
  ],
  reload: [['Apply a changed prometheus.yml and its rule files', 'ringwatch reload']],
  version: [['Print the version for a script', 'ringwatch version --json']],
  agent: [
    [
      'Report this machine to a broker, with a label',
      'ringwatch agent --brokers 10.0.0.1:7102 --label rack=r7',
    ],
  ],
  broker: [
    ['Run a single broker beside config-sync', 'ringwatch broker --data-dir /var/lib/ringwatch/broker'],
  ],
  gateway: [
    ['Serve the page and the query API of a cluster', 'ringwatch gateway --consul-url http://10.0.0.9:7201'],
  ],
  'config-sync': [
    ['Keep the configuration in Consul', 'ringwatch config-sync --consul-url http://127.0.0.1:8500'],
  ],
  'join create': [['Print a command that adds machines for a week', 'ringwatch join create --lifetime 7d']],
  'join list': [['See which machines have joined', 'ringwatch join list']],
  'join revoke': [['Stop accepting the reports of a machine', 'ringwatch join revoke web-1']],
  'join release': [['Let a reinstalled machine join again', 'ringwatch join release web-1']],
  deploy: [
    ['Write the files of every machine in an inventory', 'ringwatch deploy inventory.yaml --out deployment'],
  ],
  'check-config': [
    ['Check a Prometheus configuration before moving it', 'ringwatch check-config prometheus.yml'],
    ['Check a list of targets', 'ringwatch check-config targets.yml'],
    ['Check receivers and their templates', 'ringwatch check-config receivers.yml'],
  ],
  'import prometheus': [
    ['Copy the last 90 days', 'ringwatch import prometheus http://localhost:9090 --start now-90d'],
  ],
  query: [
    ['List the hosts that are down', "ringwatch query 'up == 0'"],
    [
      'Print the load of the last hour as CSV',
      "ringwatch query 'avg(load1)' --start now-1h --step 5m --format csv",
    ],
  ],
  top: [
    ['Find the busiest hosts', 'ringwatch top cpu'],
    ['Rank by the peak load of the last day', 'ringwatch top load1 --function max --start now-1d -k 5'],
  ],
  changes: [['Find what changed on a host in the last half hour', 'ringwatch changes web-1 --start now-30m']],
  watch: [['Follow the load of the web servers', "ringwatch watch --host 'web-*' --metric load1"]],
  'hosts list': [['List the offline web servers', "ringwatch hosts list 'web-*' --status offline"]],
  'hosts retire': [['End the alerts of a removed machine', 'ringwatch hosts retire web-1']],
  'hosts delete': [
    ['Preview the deletion of long-silent hosts', 'ringwatch hosts delete --silent-for 30d --dry-run'],
  ],
  'series list': [['List the series of a job', 'ringwatch series list \'{job="api"}\'']],
  'series delete': [
    [
      'Preview the deletion of one day of a metric',
      'ringwatch series delete requests_total --start now-1d --dry-run',
    ],
  ],
  targets: [['Show the failing targets with their errors', 'ringwatch targets --state down']],
  'targets list': [["Show the labels of a job's targets", 'ringwatch targets list --job node --labels']],
  'dashboards import': [
    ['Import a dashboard that Grafana exported', 'ringwatch dashboards import node-exporter-full.json'],
  ],
  'dashboards list': [['List the keys and URLs', 'ringwatch dashboards list']],
  'dashboards delete': [
    ['Delete a dashboard without a confirmation', 'ringwatch dashboards delete web-servers --yes'],
  ],
  alerts: [['List the current alerts', 'ringwatch alerts']],
  'alerts list': [['List only the firing alerts', 'ringwatch alerts list --firing']],
  'alerts test': [['Send a test message to the receiver "team"', 'ringwatch alerts test team']],
  'alerts history': [
    ['List the outages of the last week', 'ringwatch alerts history alertname=HostOffline --start now-7d'],
  ],
  'alerts deliveries': [['Check whether messages reached their receivers', 'ringwatch alerts deliveries']],
  'rules check': [['Validate a folder of rule files', 'ringwatch rules check rules/']],
  'rules import': [
    ['Store the rules of a folder, and delete removed ones', 'ringwatch rules import rules/ --prune'],
  ],
  'rules sync': [
    [
      'Preview the rule changes of a Prometheus configuration',
      'ringwatch rules sync prometheus.yml --dry-run',
    ],
  ],
  'rules preview': [
    [
      'Try a threshold on the last week',
      "ringwatch rules preview --expr 'load1 > 8' --for 5m --start now-7d",
    ],
  ],
  'rules list': [['List the keys and states of all rules', 'ringwatch rules list']],
  'rules delete': [['Delete a stored rule', 'ringwatch rules delete HighLoad']],
  'rules disable': [['Turn off a built-in rule', 'ringwatch rules disable HostMemoryLow']],
  'rules enable': [['Turn a rule on again', 'ringwatch rules enable HostMemoryLow']],
  'silence add': [
    ['Silence a host for a repair', "ringwatch silence add __host__=web-1 --for 4h --comment 'new disk'"],
  ],
  'silence list': [['Include the silences that have ended', 'ringwatch silence list --expired']],
  'silence expire': [
    ['End a silence by the id from "silence list"', 'ringwatch silence expire 3f9a0c2e71d4'],
  ],
  'config get': [
    ['Show the settings in force, with their defaults', 'ringwatch config get brokers/settings --effective'],
  ],
  'config list': [['List the stored routes', 'ringwatch config list routes']],
  'config set': [
    ['Keep 90 days of history', 'ringwatch config set brokers/settings historyRetentionMs=90d'],
    [
      'Raise a limit, and wait until it applies',
      'ringwatch config set brokers/settings limits.metricsPerReportMax=5000 --wait',
    ],
    ['Change a rule', "ringwatch config set alert-rules/HighLoad 'expression=load1 > 12' forMs=10m"],
  ],
  'config unset': [
    ['Return a limit to its default', 'ringwatch config unset brokers/settings limits.metricsPerReportMax'],
  ],
  'config put': [
    ['Preview the replacement of a document', 'ringwatch config put routes/ci ci.yaml --dry-run'],
  ],
  'config delete': [['Delete a route', 'ringwatch config delete routes/ci']],
  'config history': [['See who changed the settings', 'ringwatch config history brokers/settings']],
  'config rollback': [
    ['Undo the last change', "ringwatch config rollback brokers/settings --reason 'too much disk'"],
  ],
  'config diff': [
    ['Show the last change of a document', 'ringwatch config diff brokers/settings'],
    ['Compare a folder with the stored documents', 'ringwatch config diff config/'],
  ],
  'config export': [['Write all documents to a folder', 'ringwatch config export config/']],
  'config apply': [['Store a folder, and wait until it applies', 'ringwatch config apply config/ --wait']],
  'config refill': [['Preview the documents that can be restored', 'ringwatch config refill --dry-run']],
  'config merge': [['Compare the embedded store with Consul', 'ringwatch config merge --dry-run']],
  'config status': [['Check that every process has the latest documents', 'ringwatch config status']],
  'config mode': [['Let readers prefer the Redis copy', 'ringwatch config mode redis-first']],
  'access init': [['Create access.json and an admin token', 'ringwatch access init']],
  'access token': [['Create a token for Grafana', 'ringwatch access token grafana --role viewer --days 365']],
  'access role': [
    ['Create a role that reads only some hosts', "ringwatch access role web-team 'read:web-*'"],
  ],
  'access revoke': [['Revoke a token by its name', 'ringwatch access revoke grafana']],
  'access sign-out': [['End the browser sessions of a token', 'ringwatch access sign-out on-call']],
  'access session-keys': [
    ["Rotate the key of the gateways' sessions", 'ringwatch access session-keys --file session-keys.json'],
  ],
  'access list': [
    ['List the tokens that config-sync stores', 'ringwatch access list --file https://10.0.0.1:7201'],
  ],
  'certs init': [['Create the CA of a cluster', 'ringwatch certs init production']],
  'certs issue': [
    [
      "Issue a gateway's certificate",
      'ringwatch certs issue gateway gateway-1 --address monitor.example.com',
    ],
  ],
  'certs renew': [['Renew every certificate in a folder', 'ringwatch certs renew certificates/*']],
  'certs show': [['See when the certificates expire', 'ringwatch certs show certificates/*']],
  'certs replace-ca': [
    ['Run the next step of a rotation', 'ringwatch certs replace-ca --authority authority'],
  ],
  status: [['Follow the cluster during a restart', 'ringwatch status --watch']],
  health: [['Check that a broker can be stopped', 'ringwatch health --without broker-2']],
  losses: [['See whether history was lost', 'ringwatch losses']],
  'losses list': [['Print the losses for a script', 'ringwatch losses list --json']],
  'losses accept': [['Accept the corrupt history as gone', 'ringwatch losses accept --cause corrupt']],
  clock: [['See whether deletion is on hold', 'ringwatch clock']],
  'clock confirm': [["Confirm today's date after a long stop", 'ringwatch clock confirm 2027-01-15']],
  'ha-pairs': [['See which replica of each pair is elected', 'ringwatch ha-pairs']],
  'ha-pairs list': [['Print the pairs for a script', 'ringwatch ha-pairs list --json']],
  'ha-pairs failover': [
    ['Switch the pair "eu" to another replica', 'ringwatch ha-pairs failover eu prometheus-2'],
  ],
  debug: [['Save the state for a bug report', 'ringwatch debug > debug.json']],
  'store backup': [
    [
      'Take a daily backup, and keep a week',
      'ringwatch store backup /mnt/backups --incremental --keep 7 --expect-every 1d',
    ],
  ],
  'store export-key': [['Export the recovery key', 'ringwatch store export-key recovery.key']],
  'store restore': [
    ['Restore the newest backup of a folder', 'ringwatch store restore /mnt/backups'],
    [
      'Replace a lost server',
      'ringwatch store restore /mnt/backups --server-files --recovery-key recovery.key',
    ],
    ['Restore deleted dashboards', 'ringwatch store restore /mnt/backups --only dashboards'],
  ],
  'store export': [
    ['Export the load of the last day', 'ringwatch store export load.csv --start now-1d --metrics load1'],
  ],
  'store import': [
    ['Import an exported file', 'ringwatch store import load.csv'],
    ["Import Grafana's CSV download", 'ringwatch store import panel.csv --host web-1 --utc-offset=-05:00'],
  ],
  'store backups list': [
    ['List the backups in a bucket', 'ringwatch store backups list s3://backups/ringwatch'],
  ],
  'store backups verify': [['Check every backup of a folder', 'ringwatch store backups verify /mnt/backups']],
  'store backups prune': [
    [
      'Preview keeping the newest seven backups',
      'ringwatch store backups prune /mnt/backups --keep 7 --dry-run',
    ],
  ],
  'store backups delete': [
    [
      'Delete a backup by the id from "store backups list"',
      'ringwatch store backups delete /mnt/backups 20270115T020000123Z-5f0c9a1e',
    ],
  ],
  'store backups unschedule': [
    [
      'End the alert of a destination that is no longer used',
      'ringwatch store backups unschedule /mnt/backups',
    ],
  ],
  'store adopt': [['Take over the bucket "history" after a recovery', 'ringwatch store adopt history']],
  'store release': [['Give up the history in the bucket "old"', 'ringwatch store release old --yes']],
  'store detach': [['Free the former Redis after a move', 'ringwatch store detach']],
  'store stats': [
    ['See what uses the memory of Redis', 'ringwatch store stats --redis redis://127.0.0.1:6379'],
  ],
  'store verify': [['Check the indices in Redis', 'ringwatch store verify --redis redis://127.0.0.1:6379']],
  'store repair': [
    [
      'Repair the indices that "store verify" reported',
      'ringwatch store repair --redis redis://127.0.0.1:6379',
    ],
  ],
  'store move': [["Move the embedded history to the brokers' Redis", 'ringwatch store move --from embedded']],
  'store plan': [
    ['Size Redis for 2,000 hosts with 50 metrics every 10 s', 'ringwatch store plan 2000 50 10'],
    ['Size brokers for 1,000 node exporters', 'ringwatch store plan 1000 500 15 --imported'],
    ['Size brokers for 500 agents and 30 days of history', 'ringwatch store plan 500 200 1 --days 30'],
  ],
  'store delete-embedded': [
    ['Check that the embedded store can be deleted', 'ringwatch store delete-embedded --dry-run'],
  ],
  'retention apply': [['Preview the effect of the current retention', 'ringwatch retention apply --dry-run']],
  snapshot: [["Save a snapshot, on a broker's machine", 'ringwatch snapshot save']],
  'keys explain': [['Decode the key of a report', 'ringwatch keys explain monitor:metrics:web-1:1700000000']],
  'forget-host': [['Delete a host while no gateway runs', 'ringwatch forget-host web-1']],
  members: [['List the brokers', 'ringwatch members']],
  'members list': [['Print the brokers with their full ids', 'ringwatch members list --json']],
  'members delete': [['Preview the removal of a broker', 'ringwatch members delete broker-3 --dry-run']],
  partitions: [['See which broker leads each partition', 'ringwatch partitions']],
  'partitions list': [['Print the partitions for a script', 'ringwatch partitions list --json']],
  plan: [
    ['Preview a new broker in the zone "b"', 'ringwatch plan join --zone b'],
    ['Preview a new weight', 'ringwatch plan broker-2 weight 2'],
  ],
  weight: [['Give a larger machine twice the share', 'ringwatch weight broker-2 2']],
  maintenance: [
    ['Prepare a restart', 'ringwatch maintenance broker-2 on'],
    ['Let the broker lead again', 'ringwatch maintenance broker-2 off'],
  ],
  lead: [['Move the leadership of partition 3', 'ringwatch lead 3 broker-2']],
  moves: [
    ['Pause all moves', 'ringwatch moves pause'],
    ['Limit the copying of history to 10 MB/s', 'ringwatch moves rate 10000000'],
  ],
  leave: [['Remove a broker, and wait for its partitions to move', 'ringwatch leave broker-3']],
  finalise: [['Finish an upgrade', 'ringwatch finalise']],
  recover: [['Show what a recovery would do', 'ringwatch recover']],
  help: [['Show the flags and examples of a subcommand', 'ringwatch help store backup']],
  completion: [
    ['Enable completion in bash, or add this to ~/.bashrc', 'source <(ringwatch completion bash)'],
    ['Enable it in zsh, after compinit', 'source <(ringwatch completion zsh)'],
    ['Install it for fish', 'ringwatch completion fish > ~/.config/fish/completions/ringwatch.fish'],
  ],
};
