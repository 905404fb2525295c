/** Runs every command of the command tree with `--json`. Clients of Redis and gRPC are replaced. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { writeRunningRecord, type RunningRecord } from '@ringwatch/launcher';
import { BUILD } from '@ringwatch/service';
import type { Command } from 'commander';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { clusterAt, ringwatch, serve } from './command-line.suite.ts';
import { PROCESS_COMMANDS } from './process-commands.ts';
import { createProgram } from './program.ts';

const { totals } = vi.hoisted(() => {
  const counts = { hosts: 0, reports: 0, accepted: 0, refused: 0, found: {} };
  const lists = {
    reasons: [],
    lacks: [],
    files: [],
    staying: [],
    stats: [],
    examples: [],
    nativeHistograms: [],
  };
  return { totals: async () => ({ ...counts, ...lists, configuration: { restored: [], kept: [] } }) };
});
vi.mock('@ringwatch/backup', async (original) => ({
  ...(await original<object>()),
  listBackups: async () => ({ backups: [], problems: [] }),
  adoptBucket: async () => 0,
  detachStorage: async () => ['main'],
  releaseBucket: async () => 1,
  verifyBackups: async () => [],
  pruneBackups: async () => ({ removed: [], freedBytes: 0, otherClusters: {} }),
  deleteBackups: async () => ({ removed: [], freedBytes: 0, otherClusters: {} }),
  resolveCluster: async () => '',
  readServer: async () => undefined,
  takeBackup: totals,
  restoreFrom: totals,
  exportReports: totals,
  importFile: totals,
  log: totals,
}));
vi.mock('./import/import-prometheus.ts', () => ({ importPrometheus: totals }));
vi.mock('./store-move.ts', () => ({ moveHosts: totals }));
vi.mock('./redis-commands.ts', async (original) => ({ ...(await original<object>()), scanRedis: totals }));

/** These print their help, or run until they are stopped and print JSON lines. */
const STREAMING = ['watch', 'help', ...PROCESS_COMMANDS.keys()];

/** The arguments of each command. `@` is a scratch folder, which later commands share with earlier ones. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  query: 'up',
  top: 'load1',
  changes: 'web-1',
  'hosts list': '',
  'hosts delete': 'web-1',
  'hosts retire': 'web-1',
  'series delete': 'up --yes',
  'series list': '',
  alerts: '',
  'alerts list': '',
  'alerts test': '',
  'alerts history': '',
  'alerts deliveries': '',
  'silence add': 'a=b --comment repair',
  'silence list': '',
  'silence expire': 's1',
  'rules check': '@/rules.yaml',
  'rules import': '@/rules.yaml',
  'rules preview': '--expr up --start now-1m',
  'rules sync': '@/prometheus.yml',
  'check-config': '@/prometheus.yml',
  'dashboards import': '@/dashboard.json --replace',
  'dashboards list': '',
  'dashboards delete': 'web --yes',
  targets: '',
  'targets list': '',
  'ha-pairs list': '',
  'ha-pairs failover': 'eu b',
  'import prometheus': 'http://unused',
  'rules list': '',
  'rules delete': 'mine',
  'rules disable': 'mine',
  'rules enable': 'mine',
  'config get': 'brokers/settings',
  'config list': '',
  'config put': 'brokers/settings --value {}',
  'config set': 'brokers/settings intervalMs=500',
  'config unset': 'brokers/settings intervalMs',
  'config delete': 'brokers/settings',
  'config history': 'brokers/settings',
  'config rollback': 'brokers/settings 1-1',
  'config diff': 'brokers/settings',
  'config export': '@/exported',
  'config apply': '@/documents --wait',
  'config refill': '',
  'config merge': '',
  'config status': '',
  'config mode': '',
  status: '',
  members: '',
  'members list': '',
  'members delete': 'bb --yes',
  partitions: '',
  'partitions list': '',
  health: '',
  losses: '',
  'losses list': '',
  'losses accept': '',
  'retention apply': '--yes',
  clock: '',
  'clock confirm': '2027-01-15',
  debug: '',
  plan: 'bb leave',
  weight: 'bb 2',
  maintenance: 'bb on',
  lead: '0 bb',
  moves: 'pause',
  leave: 'bb',
  finalise: '',
  recover: '',
  snapshot: 'save',
  'forget-host': 'web-1',
  'keys explain': 'monitor:metrics:web-1:1700000000',
  'store export': '@/out.csv',
  'store import': '@/out.csv',
  'store backup': '@/backup',
  'store export-key': '- --data @',
  'store restore': '@/backup',
  'store backups list': '@/backups',
  'store backups verify': '@/backups',
  'store backups prune': '@/backups --keep 1',
  'store backups delete': '@/backups a --yes',
  'store backups unschedule': '@/backups',
  'store adopt': 'history',
  'store detach': '',
  'store release': 'history --yes',
  'store stats': '--redis redis://unused',
  'store verify': '--redis redis://unused',
  'store repair': '--redis redis://unused',
  'store move': '--from redis://unused --to redis://unused --cluster b',
  'store plan': '10 10 10',
  'store delete-embedded': '--yes',
  'join create': '',
  'join list': '',
  'join revoke': 'web-1',
  'join release': 'web-1',
  deploy: '@/inventory.yaml --out @/deployment',
  'certs init': 'test -a @/ca',
  'certs issue': 'agent a -a @/ca --to @/a',
  'certs renew': '@/a @/a -a @/ca',
  'certs show': '@/a @/a',
  'certs replace-ca': '-a @/ca',
  'access init': '-f @/access.json --out @/token',
  'access token': 'grafana --role viewer -f @/access.json',
  'access role': 'web-team read -f @/access.json',
  'access sign-out': 'grafana -f @/access.json',
  'access revoke': 'grafana -f @/access.json',
  'access session-keys': '-f @/keys.json',
  'access list': '-f @/access.json',
  reload: '--data @',
  'service install': '--data @ --dry-run',
  version: '',
  completion: '',
};

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-json-'));
writeFileSync(join(folder, 'rules.yaml'), 'groups: [{ name: g, rules: [{ alert: A, expr: up }] }]');
writeFileSync(join(folder, 'prometheus.yml'), 'rule_files: [rules.yaml]');
writeFileSync(
  join(folder, 'inventory.yaml'),
  'cluster: test\nmachines: { m1: { address: 10.0.0.1, apps: [broker, gateway, config-sync] } }',
);
for (const app of ['broker', 'config-sync', 'visualization-gateway'])
  writeFileSync(join(folder, `ringwatch-${app}-${BUILD.version}.tgz`), gzipSync(''));
writeFileSync(join(folder, 'dashboard.json'), '{"title":"A","panels":[{"type":"text"}]}');
mkdirSync(join(folder, 'documents/brokers'), { recursive: true });
writeFileSync(join(folder, 'documents/brokers/settings.json'), '{}');
mkdirSync(join(folder, 'broker/raft'), { recursive: true });
writeFileSync(join(folder, 'last-start.json'), '{"format":1,"unsaved":[]}');
await writeRunningRecord(folder, { receiversFile: join(folder, 'receivers.yml') } as RunningRecord);
afterAll(() => rmSync(folder, { recursive: true }));
// The specs of a worker share its environment.
afterEach(() => void vi.unstubAllEnvs());

const NO_DOCUMENTS = { ageMs: 0, families: [], documents: [] };
const RULE = { family: 'alert-rules', key: 'mine', version: '1-1', value: { expression: 'up' } };
const EMPTY_LISTS =
  'hosts missing unreadable changes limits errors warnings applied drift held gone partitions';

/** One body with the fields of every response that the commands read. */
function anyResponse({ pathname }: URL, address: string): object {
  const lists = Object.fromEntries(EMPTY_LISTS.split(' ').map((name) => [name, []]));
  const data = {
    resultType: 'matrix',
    result: [],
    groups: [],
    activeTargets: [],
    droppedTargets: [],
    droppedTargetCounts: {},
    exampleSeries: [],
    exampleHosts: [],
  };
  return {
    ...lists,
    ...RULE,
    documents: pathname.endsWith('alert-rules') ? [RULE] : [],
    versions: [RULE],
    consumers: [{ role: 'broker', name: 'a', state: 'current', lastSeenMs: 0, behind: [], rejected: [] }],
    results: [],
    processes: [],
    bytes: 0,
    unmeasured: [],
    silences: [],
    periods: [],
    deliveries: [],
    losses: [],
    timeMs: 0,
    guardedMs: 0,
    rules: [],
    effects: [],
    settings: { historyRetentionMs: 86_400_000 },
    dashboards: [],
    groups: [],
    start: 0,
    end: 0,
    status: 'success',
    data: pathname.endsWith('/series') ? [] : data,
    hostId: 'web-1',
    configSync: address,
    mode: 'dual',
    authority: { ...lists, fault: null },
    copy: null,
    tokens: [],
    pairs: [],
    stored: NO_DOCUMENTS,
    saved: NO_DOCUMENTS,
    embedded: NO_DOCUMENTS,
  };
}

const IDLE_RANKING = {
  windowMs: 60_000,
  samplesPerSecond: 0,
  series: 0,
  senders: [],
  hosts: [],
  queries: [],
  showsClients: true,
  warnings: [],
};

function leavesOf(command: Command): string[] {
  return command.commands.flatMap((child) =>
    child.commands.length === 0 ? [child.name()] : leavesOf(child).map((name) => `${child.name()} ${name}`),
  );
}

test('every command of the tree has a case here', () => {
  // These are both commands and groups.
  expect([...Object.keys(ARGUMENTS), ...STREAMING].sort()).toEqual(
    ['alerts', 'clock', 'losses', 'members', 'partitions', 'targets', ...leavesOf(createProgram())].sort(),
  );
});

test.each(Object.entries(ARGUMENTS))(
  '%s --json prints one JSON object',
  { timeout: 60_000 },
  async (name, line) => {
    let members = 2;
    const server = await serve((url): object => {
      if (url.pathname.endsWith('/leave')) members = 1;
      if (url.pathname === '/api/v1/load') return IDLE_RANKING;
      if (url.pathname !== '/api/v1/cluster') return anyResponse(url, server.address);
      return clusterAt(Array<string>(members).fill(server.address));
    });
    vi.stubEnv('RINGWATCH_GATEWAY', server.address);
    const words = `${name} ${line}`
      .trim()
      .split(' ')
      .map((word) => word.replace('@', folder));
    const { stdout, error } = await ringwatch('--broker', server.address, ...words, '--json');
    expect(error).toBeUndefined();
    expect(JSON.parse(stdout)).toBeTypeOf('object');
  },
);
