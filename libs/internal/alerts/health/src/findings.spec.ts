import { expect, test } from 'vitest';
import { severityOfAlert } from './alert-severity.ts';
import { describeBackends, withoutCredentials } from './backends.ts';
import { CHECKS } from './checks.ts';
import type { Backend, Evidence, FiringAlert } from './evidence.ts';
import { listFindings, publishChecks } from './findings.ts';

const OK = { state: 'ok' };
const DEGRADED = { state: 'degraded', detail: 'why' };
const REDIS = { use: 'history', kind: 'redis', address: 'redis://r:1' } as const;
const LOCKED_OUT: FiringAlert = { rule: 'RingwatchAgentsLockedOut', severity: 'problem', text: 'the alert' };
const UNCONFIGURED: FiringAlert = { ...LOCKED_OUT, rule: 'RingwatchGatewayUnconfigured' };

const broker = (fields: object): Evidence => ({ brokers: [{ name: 'b1', ...fields }] });
const down = (backend: Backend): Evidence => broker({ status: { backends: [{ ...backend, isUp: false }] } });
const sync = (checks: Record<string, typeof OK>): Evidence => ({ configSyncs: [{ name: 'sync', checks }] });

const cluster = { id: 'c', members: [], partitions: [], voters: ['a'], movesPaused: true };
const FAULTS: readonly (readonly [check: string, severity: string, Evidence])[] = [
  ['cluster', 'problem', { cluster }],
  ['locked-out', 'problem', broker({ status: { lockedOut: { hosts: 2, flags: '--listen a' } } })],
  ['broker-unconfigured', 'problem', broker({ checks: { configuration: DEGRADED } })],
  ['gateway-unconfigured', 'problem', { gateways: [{ name: 'g', checks: { configuration: DEGRADED } }] }],
  ['gateway-unconfigured', 'problem', { gateways: [], alerts: [UNCONFIGURED] }],
  ['consul-lost', 'problem', sync({ consul: OK, 'lost-documents': DEGRADED })],
  ['consul', 'problem', down({ use: 'configuration', kind: 'consul' })],
  ['redis', 'warning', down(REDIS)],
  ['config-sync-down', 'warning', down({ use: 'config-sync', kind: 'config-sync' })],
  ['config-sync-down', 'warning', { configSyncs: [{ name: 'sync', error: 'refused' }] }],
  ['store', 'problem', broker({ checks: { store: DEGRADED } })],
  ['broker', 'problem', broker({ checks: { store: OK, log: DEGRADED } })],
  ['shared-redis', 'warning', broker({ status: { keySpaceWarning: 'shared' } })],
  ['redis-unfit', 'warning', broker({ status: { redisWarnings: ['no append-only file'] } })],
  ['former-hosts', 'warning', broker({ status: { formerHosts: { hosts: 1, example: 'web-1' } } })],
  ['consul-omitted', 'warning', sync({ 'former-consul': DEGRADED })],
  ['embedded-lost', 'warning', sync({ embedded: OK, 'lost-documents': DEGRADED })],
  ['unmerged', 'warning', sync({ 'carry-over': DEGRADED })],
  ['redis-copy', 'warning', down({ use: 'copy', kind: 'redis' })],
  ['config-sync', 'warning', sync({ redis: DEGRADED })],
  ['gateway', 'warning', { gateways: [{ name: 'g', checks: { brokers: DEGRADED } }] }],
  ['gateway', 'warning', { gateways: [{ name: 'g', error: 'refused' }] }],
  ['clock-hold', 'warning', broker({ clock: { timeMs: 9, guardedMs: 0, hold: { remainingMs: 1 } } })],
  ['recovery-key', 'warning', { keyWarnings: ['not exported'] }],
  ['host-retention', 'notice', broker({ status: { hostRetentionWarning: 'short' } })],
];

test.each(FAULTS)('only the check %s finds its fault, as a %s', (check, severity, evidence) => {
  expect(listFindings(evidence)).toMatchObject([{ check, severity }]);
});

test('every check has a fault and a unique id', () => {
  expect(CHECKS.map(({ id }) => id)).toEqual([...new Set(FAULTS.map(([id]) => id))]);
});

test('a check prefers direct evidence to its alert, and its alert to the self-reports', () => {
  const reported = [{ check: 'locked-out', process: 'broker/b1' }];
  const alerts = [LOCKED_OUT];
  expect(listFindings({ ...broker({ status: {} }), alerts, reported })).toEqual([]);
  expect(listFindings({ alerts, reported })).toMatchObject([
    { check: 'locked-out', text: expect.stringMatching(/^the alert.*--listen/) },
  ]);
  expect(listFindings({ reported })).toMatchObject([{ text: expect.stringContaining('by broker/b1') }]);
});

test('an alert that no check owns keeps its severity beside a direct warning', () => {
  const alert: FiringAlert = { rule: 'RingwatchRedisUnreachable', severity: 'problem', text: '' };
  const findings = listFindings({ ...down(REDIS), alerts: [alert] });
  expect(findings.map(({ severity }) => severity)).toEqual(['warning', 'problem']);
});

test("a config-sync that responds outweighs the brokers' last contact", () => {
  expect(listFindings({ ...down({ use: 'config-sync', kind: 'config-sync' }), ...sync({}) })).toEqual([]);
});

test.each([
  ['RingwatchAgentsLockedOut', 'problem'],
  ['RingwatchConfigurationLost', 'problem'],
  ['RingwatchConsulOmitted', 'warning'],
  ['RingwatchDeletionHeld', 'warning'],
  ['RingwatchBrokerDown', undefined],
])('the alert %s has the severity %s', (rule, severity) => {
  expect(severityOfAlert(rule)).toBe(severity);
});

test('a process that has just started exports only its lasting failures', () => {
  let nowMs = 0;
  let listFailing = (): string[] => [];
  const evidence = sync({ redis: DEGRADED, 'former-consul': DEGRADED });
  publishChecks(
    {
      gauges(_name, _help, _labels, read) {
        listFailing = () => read().flatMap(([{ check }, value]) => (value === 1 ? [check] : []));
      },
    },
    { monotonicMs: () => nowMs },
    () => evidence,
  );
  expect(listFailing()).toEqual(['consul-omitted']);
  nowMs = 15_000;
  expect(listFailing()).toEqual(['consul-omitted', 'config-sync']);
});

test('a back end has one line, which names the brokers that cannot reach it', () => {
  const views = [{ primaries: ['p:2'], isUp: true }, { isUp: false }, { primaries: ['p:2'], isUp: true }];
  const brokers = views.map((view, i) => ({ name: `b${i}`, status: { backends: [{ ...REDIS, ...view }] } }));
  expect(describeBackends(brokers)).toEqual([
    'history: Redis at redis://r:1, primary p:2, unreachable from b1',
  ]);
});

test.each([
  ['redis://u:hu@s,h@r:1/2?password-file=/hush', 'redis://r:1'],
  ['redis-sentinel://:hush@a:1,b:2?sentinel-password=hush#main', 'redis-sentinel://a:1,b:2'],
  ['https://u:hush@a:1/?token=hush, http://u:hu,sh@[::1]:2', 'https://a:1,http://[::1]:2'],
  ['hush', ''],
])('the URL %s is shown as "%s"', (url, shown) => {
  expect(withoutCredentials(url)).toBe(shown);
});
