/** Seeded random alerts, groups and inhibition rules must give the messages of a real Alertmanager. */
// @module-tag alertmanager
import { Notifier, type AlertLabels, type InhibitRule } from '@ringwatch/alerting';
import { randomBelow, silentLogger as logger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { startAlertmanager } from '../../../../../tools/services/index.mjs';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { readMatchers } from './read-matchers.ts';
import { readReceiversFile } from './receivers-file.ts';
import { openFolder, openMock } from './receivers.suite.ts';

interface Payload {
  readonly receiver: string;
  readonly groupLabels: AlertLabels;
  readonly commonLabels: AlertLabels;
  readonly alerts: readonly { readonly fingerprint: string }[];
}

const SEEDS = seedList('ALERTMANAGER_SEEDS', { quick: 1, full: 8 });
/** Independent sets of alerts and rules, which share one Alertmanager. */
const CASES = 30;
const NAMES = ['a', 'b', 'c'];
const GROUPINGS = [['alertname'], ['case', 'a'], ['case', 'b', 'c'], [], ['...']];
const QUOTED = ['="x"', '="y z"', '!="x"', '=~"x|é"', '!~"y.*"', '=""'];
const MATCHERS = [...QUOTED, ' = y z', ' != y z ,', String.raw` =~ \w z|é`, '='];

function generate(seed: number) {
  const random = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
  const some = <T>(countMax: number, make: () => T): T[] =>
    Array.from({ length: 1 + randomBelow(random, countMax) }, make);
  const cases = Array.from({ length: CASES }, (_, i) => String(i));
  const toLabels = (id: string): AlertLabels => {
    const pairs = NAMES.map((name) => [name, pick(['x', 'y z', 'é', ''])] as const).filter(
      ([, value]) => value !== '',
    );
    return { alertname: pick(['Down', 'Slow']), case: id, ...Object.fromEntries(pairs) };
  };
  const all = cases.flatMap((id) => some(10, () => JSON.stringify(toLabels(id))));
  const toSide = (id: string) => [`case="${id}"`, ...some(2, () => pick(NAMES) + pick(MATCHERS))];
  const toRule = (id: string) => ({
    source_matchers: toSide(id),
    target_matchers: toSide(id),
    equal: NAMES.filter(() => randomBelow(random, 4) === 0),
  });
  const alerts = [...new Set(all)].map((text) => JSON.parse(text) as AlertLabels);
  // Since 0.29, Alertmanager indexes one source per key. If only some sources are targets too, its result
  // depends on their order, and differs from its documentation. inhibition-index.spec.ts has that case.
  const isDeterministic = (rule: ReturnType<typeof toRule>): boolean => {
    const source = readMatchers(rule.source_matchers);
    const target = readMatchers(rule.target_matchers);
    const sources = alerts.filter((labels) => source.matches(labels));
    return new Set(sources.map((labels) => target.matches(labels))).size < 2;
  };
  return { alerts, rules: cases.flatMap((id) => some(4, () => toRule(id))).filter(isDeterministic) };
}

/** By group: the content of its last message. */
function summarize(payloads: readonly unknown[]): Map<string, string> {
  const sorted = (labels: AlertLabels) =>
    JSON.stringify(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
  return new Map(
    (payloads as Payload[]).map(({ receiver, groupLabels, commonLabels, alerts }) => [
      `${receiver} ${sorted(groupLabels)}`,
      `${sorted(commonLabels)} ${alerts
        .map(({ fingerprint }) => fingerprint)
        .sort()
        .join()}`,
    ]),
  );
}

async function runOurs({ alerts, rules }: ReturnType<typeof generate>, plant = (rule: InhibitRule) => rule) {
  const { address, requests } = await openMock();
  const save = openFolder();
  const url_file = save('url', `http://${address}`);
  const receivers = GROUPINGS.map((group_by, i) => ({ name: `r${i}`, type: 'webhook', url_file, group_by }));
  const routing = await readReceiversFile(save('r.yml', JSON.stringify({ receivers, inhibit_rules: rules })));
  const clock = new FakeClock();
  const sending: Promise<unknown>[] = [];
  const startsAtMs = clock.nowMs();
  const notifier = new Notifier({
    receivers: routing.receivers.map((receiver) =>
      receiver.kind === 'message'
        ? { ...receiver, send: async (message, signal) => (sending.push(receiver.send(message, signal)), {}) }
        : receiver,
    ),
    inhibitRules: routing.inhibitRules.map(plant),
    listAlerts: () =>
      alerts.map((labels) => ({ labels, annotations: {}, value: '1', activeAtMs: 0, firedAtMs: 0 })),
    clock,
    random: new SeededRandom(1),
    logger,
  });
  const notice = {
    annotations: {},
    isResolved: false,
    startsAtMs,
    endsAtMs: startsAtMs + 3_600_000,
    expression: 'up',
  };
  notifier.send(alerts.map((labels) => ({ ...notice, labels })));
  await clock.advance(600_000);
  await Promise.all(sending);
  return summarize(requests.map(({ body }) => body));
}

async function startTheirs({ alerts, rules }: ReturnType<typeof generate>) {
  const { address, requests } = await openMock();
  const webhookUrl = `http://${address}`;
  const routes = GROUPINGS.map((group_by, i) => ({ receiver: `r${i}`, group_by, continue: true }));
  const settings = {
    route: { receiver: 'r0', group_wait: '3s', routes },
    receivers: routes.map(({ receiver }) => ({ name: receiver, webhook_configs: [{ url: webhookUrl }] })),
    inhibit_rules: rules,
  };
  const alertmanager = await startAlertmanager({ webhookUrl, settings });
  if (alertmanager.reason !== undefined) throw new Error(alertmanager.reason);
  onTestFinished(() => alertmanager.stop());
  const body = JSON.stringify(alerts.map((labels) => ({ labels })));
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  expect((await fetch(`${alertmanager.url}/api/v2/alerts`, request)).status).toBe(200);
  return () => summarize(requests.map((one) => one.body));
}

test.each(SEEDS)(
  "seed %i gives Alertmanager's messages, and a planted bug does not",
  { timeout: 120_000 },
  async (seed) => {
    const input = generate(seed);
    const readTheirs = await startTheirs(input);
    const ours = await runOurs(input);
    const sent = [...ours.keys()].filter((key) => key.startsWith('r4 ')).length;
    expect(sent).toBeGreaterThan(input.alerts.length / 2);
    expect(sent).toBeLessThan(input.alerts.length - 10);
    await expect.poll(readTheirs, { timeout: 60_000, interval: 500 }).toEqual(ours);
    expect(await runOurs(input, (rule) => ({ ...rule, keyOf: () => '' }))).not.toEqual(ours);
  },
);
