/** Computes what applying a retention would do to the stored history. */
import { isCorruption } from '@ringwatch/history-blocks';
import { TimeSlices } from '@ringwatch/kernel';
import type { RetainedSpan, StoredLifetimes } from '@ringwatch/metrics-store';
import { findRule, type RetentionField, type RetentionRules } from '@ringwatch/partition';
import type { RetentionReplica } from '../replica-ports.ts';
import type { SealedHistory } from '../sealed-history.ts';

/** The retention of a raw report is known only to a minute. */
const TOLERANCE_MS = { historyMs: 999, rawMs: 60_000 };

export interface RetentionEffect {
  /** The position of the hosts' rule. */
  readonly rule: number;
  readonly data: 'history' | 'raw-reports' | 'rollups';
  /** `deleted` data expires at once, and `shortened` data earlier than it would have. */
  readonly outcome: 'deleted' | 'shortened' | 'lengthened';
  /** 0 for rollups, whose retention is that of all hosts. */
  readonly hosts: number;
  readonly startMs: number;
  readonly endMs: number;
  /** An estimate for one replica, which assumes that the hosts and times of a block have equal shares. */
  readonly bytes: number;
}

interface PreviewSources {
  readonly history: SealedHistory;
  readonly partition: number;
  readonly replica: RetentionReplica;
  readonly stores: readonly StoredLifetimes[];
}

/** Adds up the effects on distinct hosts. */
export class RetentionEffects {
  readonly #byKind = new Map<string, RetentionEffect>();
  readonly #countedHosts = new Set<string>();

  get all(): RetentionEffect[] {
    return [...this.#byKind.values()].sort(
      (a, b) => a.rule - b.rule || a.data.localeCompare(b.data) || a.startMs - b.startMs,
    );
  }

  add(effect: RetentionEffect): void {
    const known = this.#byKind.get(formatKind(effect)) ?? { ...effect, hosts: 0, bytes: 0 };
    this.#byKind.set(formatKind(effect), {
      ...effect,
      hosts: known.hosts + effect.hosts,
      bytes: known.bytes + effect.bytes,
      startMs: Math.min(known.startMs, effect.startMs),
      endMs: Math.max(known.endMs, effect.endMs),
    });
  }

  /** Counts the host once, however many of its windows and blocks have the effect. */
  addOfHost(hostId: string, effect: Omit<RetentionEffect, 'hosts'>): void {
    const key = `${formatKind(effect)} ${hostId}`;
    this.add({ ...effect, hosts: this.#countedHosts.has(key) ? 0 : 1 });
    this.#countedHosts.add(key);
  }
}

function formatKind({ rule, data, outcome }: Omit<RetentionEffect, 'hosts'>): string {
  return `${rule} ${data} ${outcome}`;
}

/** @throws {Fault} if a store or a bucket cannot be read, because a partial preview would hide deletions. */
export async function previewRetention(
  sources: PreviewSources,
  rules: RetentionRules,
  rollupMs = Infinity,
): Promise<RetentionEffect[]> {
  const { history, partition, replica } = sources;
  const { nowMs } = replica;
  const effects = new RetentionEffects();
  const slices = new TimeSlices(history.clock);
  const release = history.hold();
  try {
    for await (const { hostId, field, spans } of listSpans(sources)) {
      const rule = findRule(rules, hostId);
      const kind = {
        rule: rules.indexOf(rule),
        data: field === 'rawMs' ? 'raw-reports' : 'history',
      } as const;
      for (const span of spans) {
        if (Math.abs(span.lifetimeSeconds * 1_000 - rule[field]) <= TOLERANCE_MS[field]) continue;
        for (const part of divideSpan(span, rule[field], nowMs))
          effects.addOfHost(hostId, { ...kind, ...part });
      }
      await slices.pause();
    }
    const deleted = { rule: rules.length - 1, data: 'rollups', outcome: 'deleted', hosts: 0 } as const;
    for (const { resolution, startMs, endMs, bytes } of history.readableOf(partition))
      if (resolution === 'hourly' && endMs <= nowMs - rollupMs)
        effects.add({ ...deleted, startMs, endMs, bytes });
  } finally {
    release();
  }
  return effects.all;
}

interface HostSpans {
  readonly hostId: string;
  readonly field: RetentionField;
  readonly spans: readonly RetainedSpan[];
}

/** Blocks come last, so that a concurrent seal hides nothing. */
async function* listSpans({
  history,
  partition,
  replica,
  stores,
}: PreviewSources): AsyncGenerator<HostSpans> {
  for (const { hostId } of Array.from(replica.state.hosts.values()))
    for (const store of stores)
      yield { hostId, field: store.field, spans: await store.list(hostId, Number.MAX_SAFE_INTEGER) };
  for (const block of history.readableOf(partition).filter(({ resolution }) => resolution === 'raw')) {
    const hosts = await history.reader.hosts(block).catch((error: unknown) => {
      if (!isCorruption(error)) throw error;
    });
    const all = hosts === undefined ? [] : [...hosts.imported, ...hosts.reported];
    const share = { lifetimeSeconds: block.lifetimeSeconds, bytes: block.bytes / all.length };
    for (const [hostId, span] of all) yield { hostId, field: 'historyMs', spans: [{ ...span, ...share }] };
  }
}

type SpanPart = Pick<RetentionEffect, 'outcome' | 'startMs' | 'endMs' | 'bytes'>;

/** Leaves out the rows that have expired already. */
function divideSpan(span: RetainedSpan, retentionMs: number, nowMs: number): SpanPart[] {
  const { firstMs, lastMs, lifetimeSeconds, bytes } = span;
  const cut = (outcome: SpanPart['outcome'], fromMs: number, untilMs: number): SpanPart[] => {
    const startMs = Math.max(firstMs, fromMs);
    const endMs = Math.min(lastMs, untilMs);
    const share = (endMs - startMs + 1) / (lastMs - firstMs + 1);
    return startMs > endMs ? [] : [{ outcome, startMs, endMs, bytes: Math.ceil(bytes * share) }];
  };
  const storedFromMs = nowMs - lifetimeSeconds * 1_000;
  const keptFromMs = nowMs - retentionMs;
  if (keptFromMs < storedFromMs) return cut('lengthened', storedFromMs, Infinity);
  return [...cut('deleted', storedFromMs, keptFromMs), ...cut('shortened', keptFromMs + 1, Infinity)];
}
