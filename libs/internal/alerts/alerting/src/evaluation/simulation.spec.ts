import { ControlState } from '@ringwatch/cluster';
import { afterEach, expect, test, vi } from 'vitest';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { DeliveryLedger } from '../delivery/delivery-ledger.ts';
import { WebhookRecord } from '../delivery/webhook-record.ts';
import type { AlertNotice } from '../rule.ts';
import { SilenceIndex } from '../silences/silence-index.ts';
import { ControlReplica } from './control-model.suite.ts';
import type { EvaluatorOptions } from './leader-term.ts';
import type { RulePeers } from './ports.ts';
import { AlertSimulation } from './simulation.suite.ts';

/** `ALERT_SEEDS=500` runs a longer search. */
const SEEDS = seedList('ALERT_SEEDS', { quick: 1, full: 24 });
const TIMEOUT = { timeout: 120_000 };
const keyOf = ({ labels, startsAtMs, isResolved }: AlertNotice): string =>
  JSON.stringify([labels, startsAtMs, isResolved]);
const selectAlerts = Reflect.get(WebhookRecord.prototype, 'select');

afterEach(() => void vi.restoreAllMocks());

test.each(SEEDS)('seed %i loses no alert and resolves none falsely', TIMEOUT, async (seed) => {
  const { violations, entries } = await new AlertSimulation(seed).run();
  expect(violations).toEqual([]);
  expect(entries).toBeGreaterThan(10);
});

const BUGS: Record<string, (options: EvaluatorOptions) => Partial<EvaluatorOptions>> = {
  'a partial result counts as complete': ({ query }) => ({
    query: async (...call) => ({ ...(await query(...call)), gaps: [] }),
  }),
  'a failed query counts as empty': ({ query }) => ({
    query: (...call) => query(...call).catch(() => ({ samples: [], gaps: [], expansions: new Map() })),
  }),
  'unread configuration counts as current': ({ source }) => ({
    source: Object.assign(source, { isCurrent: () => true }),
  }),
  'leadership is not confirmed': () => {
    vi.spyOn(ControlReplica.prototype, 'catchUp').mockResolvedValue();
    return {};
  },
  'snapshots lack the alerts': () => {
    vi.spyOn(ControlState.prototype, 'snapshot').mockImplementation(function (this: ControlState) {
      const { clusterId, clusterVersion, appliedIndex, nextNodeId, map, placements: places } = this;
      return { version: 1, clusterId, clusterVersion, appliedIndex, nextNodeId, members: [], map, places };
    });
    return {};
  },
  'silences are ignored': () => {
    vi.spyOn(ControlReplica.prototype, 'silences', 'get').mockReturnValue([]);
    return {};
  },
  'a silence withholds every resolution': () => {
    const withheld = new Set<string>();
    vi.spyOn(SilenceIndex.prototype, 'findWithheld').mockImplementation(async function (
      this: SilenceIndex,
      notices,
    ) {
      const silenced = await this.findSilenced(notices);
      for (const notice of silenced) if (notice.isResolved) withheld.add(keyOf(notice));
      return silenced;
    });
    // The record of deliveries or a later repetition would otherwise release the resolution.
    vi.spyOn(WebhookRecord.prototype, 'select').mockImplementation(async function (
      this: WebhookRecord,
      ...call
    ) {
      const selected = await selectAlerts.apply(this, call);
      return new Set([...selected].filter((alert) => !withheld.has(keyOf(alert))));
    });
    return {};
  },
  'a message counts as sent before it is accepted': () => {
    vi.spyOn(DeliveryLedger.prototype, 'prepare').mockImplementation(async function (
      this: DeliveryLedger,
      attempts,
    ) {
      this.record(attempts.map(([key, , startsAtMs]) => [key, 'firing', startsAtMs]));
      return true;
    });
    return {};
  },
  'deliveries are not committed': () => {
    vi.spyOn(ControlReplica.prototype, 'commitDeliveries').mockResolvedValue();
    return {};
  },
  'a deposed leader keeps sending': () => {
    vi.spyOn(DeliveryLedger.prototype, 'prepare').mockResolvedValue(true);
    return {};
  },
  'an alert without a record counts as sent': () => {
    vi.spyOn(DeliveryLedger.prototype, 'covers').mockReturnValue(false);
    return {};
  },
  'alerts are not sent again': ({ notifier }) => {
    const sent = new Set<string>();
    const isNew = (alert: AlertNotice): boolean => sent.size < sent.add(keyOf(alert)).size;
    return { notifier: { ...notifier, send: (alerts) => notifier.send(alerts.filter(isNew)) } };
  },
};

test.each(Object.entries(BUGS))(
  'the simulation finds a planted bug: %s',
  { ...TIMEOUT, tags: ['full'] },
  async (_, plant) => {
    let violations: readonly string[] = [];
    for (let seed = 1; seed <= 12 && violations.length === 0; seed++) {
      const simulation = new AlertSimulation(seed);
      simulation.rewire = (options) => ({ ...options, ...plant(options) });
      ({ violations } = await simulation.run());
    }
    expect(violations).not.toEqual([]);
  },
);

test.each(SEEDS)('seed %i has the same guarantees while peers run queries', TIMEOUT, async (seed) => {
  const simulation = new AlertSimulation(seed, true);
  expect((await simulation.run()).violations).toEqual([]);
  expect(simulation.peerQueries).toBeGreaterThan(10);
});

const PEER_BUGS: Record<string, (peers: RulePeers) => RulePeers['query']> = {
  "a peer's gaps are lost":
    (peers) =>
    async (...call) => ({ ...(await peers.query(...call)), gaps: [] }),
  'a call has no deadline': (peers) => (peer, query) =>
    peers.query(peer, query, new AbortController().signal),
};

test.each(Object.entries(PEER_BUGS))(
  'the simulation finds a planted bug: %s',
  { ...TIMEOUT, tags: ['full'] },
  async (_, plant) => {
    let violations: readonly string[] = [];
    for (let seed = 1; seed <= 12 && violations.length === 0; seed++) {
      const simulation = new AlertSimulation(seed, true);
      simulation.rewire = (options) => ({
        ...options,
        peers: { ...options.peers!, query: plant(options.peers!) },
      });
      ({ violations } = await simulation.run());
    }
    expect(violations).not.toEqual([]);
  },
);
