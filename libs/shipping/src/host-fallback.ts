/**
 * Stores a series under the host of its target if the agent may not write the host in its label `host_name`.
 * The label is then renamed to `exported_host_name`.
 *
 * 1. Only the brokers know the agent's scope. After a refusal, the samples of each named host are sent again
 *    separately, which is idempotent.
 * 2. A renaming lasts until the agent restarts, so that the series keep their identity.
 */
import type { PushedSamples, SampleClient } from '@ringwatch/broker-client/internal';
import type { Clock } from '@ringwatch/kernel';
import { formatSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import {
  decodeSampleBatch,
  encodeSampleBatch,
  HostSamples,
  hostOfSeries,
  SampleBatch,
  splitSamples,
  type MetricMetadata,
} from '@ringwatch/samples';
import { LRUCache } from 'lru-cache';

/** A series after the renaming. */
interface Fallback {
  /** Identifies the named host together with the target's host. */
  readonly route: string;
  readonly hostId: string;
  readonly key: string;
}

const ROUTES = { maxSize: 100_000, sizeCalculation: () => 1 };
/** A route that needs no renaming, or gains nothing from it, is not probed again for this long. */
const PROBE_INTERVAL_MS = 600_000;

export class HostFallback {
  readonly #renamed = new LRUCache<string, true>(ROUTES);
  readonly #nextProbeMs = new LRUCache<string, number>(ROUTES);

  constructor(
    private readonly client: Pick<SampleClient, 'send'>,
    private readonly clock: Clock,
  ) {}

  /** Has the contract of {@link SampleClient.send}. */
  async send(request: Buffer, signal: AbortSignal): Promise<PushedSamples> {
    const unchanged = this.#renamed.size === 0 ? await this.client.send(request, signal) : undefined;
    if (unchanged?.refused === 0) return unchanged;
    const { batch, metadata } = decodeSampleBatch(request, { isTrusted: true });
    const hosts = rename(batch.hosts, (route) => this.#renamed.get(route) ?? false);
    const result = unchanged ?? (await this.#push(hosts, metadata, signal));
    if (result.refused === 0) return result;
    let recovered = 0;
    for (const [route, samples] of groupByRoute(hosts))
      recovered += await this.#probe(route, samples, signal);
    const refused = Math.max(0, result.refused - recovered);
    return {
      written: result.written + recovered,
      refused,
      firstFault: refused > 0 ? result.firstFault : undefined,
    };
  }

  /** Returns the number of samples that were stored under the target's host. */
  async #probe(route: string, samples: HostSamples, signal: AbortSignal): Promise<number> {
    const nowMs = this.clock.monotonicMs();
    if (nowMs < (this.#nextProbeMs.get(route) ?? nowMs)) return 0;
    const named = await this.#push([samples], [], signal);
    const isForbidden = named.written === 0 && named.firstFault?.reason === 'host_not_permitted';
    const renamed = isForbidden ? rename([samples], () => true) : undefined;
    const written = renamed === undefined ? 0 : (await this.#push(renamed, [], signal)).written;
    if (written > 0) this.#renamed.set(route, true);
    else this.#nextProbeMs.set(route, nowMs + PROBE_INTERVAL_MS);
    return written;
  }

  /** Longer keys can exceed the size of one request. */
  async #push(
    hosts: readonly HostSamples[],
    metadata: readonly MetricMetadata[],
    signal: AbortSignal,
  ): Promise<PushedSamples> {
    let total: PushedSamples = { written: 0, refused: 0, firstFault: undefined };
    for (const portion of splitSamples(hosts, metadata)) {
      const { written, refused, firstFault } = await this.client.send(
        encodeSampleBatch(portion.hosts, portion.metadata),
        signal,
      );
      total = {
        written: total.written + written,
        refused: total.refused + refused,
        firstFault: total.firstFault ?? firstFault,
      };
    }
    return total;
  }
}

/** Returns undefined unless `host_name` moves the series to another host. */
function findFallback(key: string): Fallback | undefined {
  if (!key.includes('host_name="')) return undefined;
  const { name, labels: pairs } = parseSeriesKey(key);
  const { host_name: named, ...labels } = Object.fromEntries(pairs);
  const hostId = hostOfSeries((label) => labels[label]);
  if (named === undefined || named === hostId) return undefined;
  let exported = 'exported_host_name';
  while (exported in labels) exported = `exported_${exported}`;
  return {
    route: JSON.stringify([named, hostId]),
    hostId,
    key: formatSeriesKey(name, { ...labels, [exported]: named }),
  };
}

function rename(
  hosts: readonly HostSamples[],
  isRenamed: (route: string) => boolean,
): readonly HostSamples[] {
  const batch = new SampleBatch();
  for (const host of hosts)
    for (const [i, key] of host.keys.entries()) {
      const fallback = findFallback(key);
      if (fallback !== undefined && isRenamed(fallback.route))
        copySample(host, i, batch.of(fallback.hostId), fallback.key);
      else copySample(host, i, batch.of(host.hostId), key);
    }
  return batch.hosts;
}

function groupByRoute(hosts: readonly HostSamples[]): Map<string, HostSamples> {
  const groups = new Map<string, HostSamples>();
  for (const host of hosts)
    for (const [i, key] of host.keys.entries()) {
      const route = findFallback(key)?.route;
      if (route === undefined) continue;
      const group = groups.get(route) ?? new HostSamples(host.hostId);
      copySample(host, i, group, key);
      groups.set(route, group);
    }
  return groups;
}

function copySample(from: HostSamples, index: number, to: HostSamples, key: string): void {
  to.add(key, from.timesMs[index] as number, from.values[index] as number, from.isStaleAt(index));
}
