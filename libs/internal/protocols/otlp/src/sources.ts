/**
 * Keeps the series of different sources apart. A source is one instrumentation scope of one resource. Every
 * rule depends only on the request, so all brokers store a request alike.
 *
 * 1. A resource with `service.instance.id` is unique. Its other attributes become no labels.
 * 2. The attributes of any other resource become labels, unless they only describe what another one names.
 * 3. Sources that still write one series in a request get all their attributes as labels of that series.
 * 4. Deltas add up instead. Those that would share a millisecond are spread over their last second.
 */
import { hash } from 'node:crypto';
import {
  labelsOf,
  listAttributes,
  resourceLabelsOf,
  type LabelMap,
  type ResourceLabels,
} from './attributes.ts';
import type { DataPoint, KeyValue, Scope } from './messages.ts';
import { toMs } from './point-samples.ts';

/** Attributes that are no labels if the resource has all the attributes of `given`. */
const DESCRIPTIVE: readonly { readonly keys: RegExp; readonly given: readonly string[] }[] = [
  { keys: /^telemetry\./, given: [] },
  { keys: /^(?:os\.|host\.(?!name$|id$))/, given: ['host.name'] },
  { keys: /^process\.(?!pid$|executable\.name$)/, given: ['process.pid'] },
  { keys: /^container\.(?!id$|name$)/, given: ['container.id'] },
  { keys: /^container\.(?!name$)/, given: ['container.name', 'host.name'] },
  {
    keys: /^(?:container\.(?!name$)|k8s\.container\.(?!name$))/,
    given: ['k8s.container.name', 'k8s.pod.name'],
  },
  { keys: /^k8s\.(?:pod\.(?!name$)|(?!cluster\.)\w+\.uid$)/, given: ['k8s.pod.name'] },
];

/** Points that are further apart may come from a process and its successor. */
const CONCURRENT_MS = 1_000;
const SECOND_NS = 1_000_000_000n;
/** The default export interval. */
const MINUTE_NS = 60n * SECOND_NS;
/** A prime below 1,000, so that lengths which differ by some seconds or milliseconds get distinct slots. */
const DELTA_SLOTS = 997;

export interface Resource extends ResourceLabels {
  /** The labels of rule 2. */
  readonly distinguishing: LabelMap;
  /** A hash of the attributes that rule 2 omits. Undefined if the resource has an instance id. */
  readonly slot: number | undefined;
  /** Equal for resources with equal attributes. */
  readonly id: string;
}

export function toResource(attributes: readonly KeyValue[], promotedKeys: ReadonlySet<string>): Resource {
  const labels = resourceLabelsOf(attributes, promotedKeys);
  const listed = listAttributes(attributes);
  const id = hash('sha1', JSON.stringify(listed), 'base64');
  if (labels.identity.get('instance')) return { ...labels, id, distinguishing: new Map(), slot: undefined };
  const present = new Set(listed.map(([key]) => key));
  const rules = DESCRIPTIVE.filter(({ given }) => given.every((key) => present.has(key)));
  const { kept = [], omitted = [] } = Object.groupBy(labels.described, ({ key = '' }) =>
    rules.some(({ keys }) => keys.test(key)) ? 'omitted' : 'kept',
  );
  return { ...labels, id, distinguishing: labelsOf(kept), slot: toSlot(formatAttributes(omitted)) };
}

export class Source {
  /** The labels of the scope, as OpenTelemetry's specification of Prometheus compatibility names them. */
  readonly scopeLabels: LabelMap;
  /** Equal for equal scopes. */
  readonly scopeId: string;
  /** Equal for equal resources and scopes. It is short, because brokers remember it. */
  readonly id: string;
  readonly #slot: number | undefined;

  constructor(
    readonly resource: Resource,
    { name = '', version = '', attributes = [] }: Scope = {},
  ) {
    const all = [
      { key: 'name', value: { stringValue: name } },
      { key: 'version', value: { stringValue: version } },
      ...attributes,
    ];
    this.scopeLabels = labelsOf(all.map((one) => ({ ...one, key: `otel.scope.${one.key ?? ''}` })));
    this.scopeId = formatAttributes(all);
    this.id = hash('sha1', resource.id + this.scopeId, 'base64');
    this.#slot = resource.slot === undefined ? undefined : resource.slot + toSlot(this.scopeId);
  }

  /**
   * Returns the timestamp of a delta. Replicas that align their exports with the clock end them at the same
   * time, so the length of the interval and the attributes that are no labels select an earlier millisecond.
   * A range between whole seconds holds the same deltas either way.
   */
  placeDelta({ startTimeUnixNano: startNs = 0n, timeUnixNano: endNs = 0n }: DataPoint): number {
    const endMs = toMs(endNs);
    const lengthNs = startNs === 0n ? MINUTE_NS : endNs - startNs;
    if (this.#slot === undefined || endMs % 1_000 !== 0 || lengthNs < SECOND_NS) return endMs;
    const lengthSlot = Number((lengthNs - MINUTE_NS) % BigInt(DELTA_SLOTS)) + DELTA_SLOTS;
    return Math.max(0, endMs - ((this.#slot + lengthSlot) % DELTA_SLOTS));
  }
}

function formatAttributes(attributes: readonly KeyValue[]): string {
  return listAttributes(attributes)
    .map((pair) => JSON.stringify(pair))
    .join();
}

function toSlot(text: string): number {
  let slot = 0;
  for (let i = 0; i < text.length; i++) slot = (slot * 31 + text.charCodeAt(i)) % DELTA_SLOTS;
  return slot;
}

/** What differs between the sources of one series. */
export interface Difference {
  inResource: boolean;
  inScope: boolean;
}

/** Finds the series of rule 3. */
export class SharedSeries {
  readonly #writes = new Map<string, { readonly source: Source; readonly timeMs: number }[]>();

  add(key: string, source: Source, timeMs: number): void {
    this.#writes.getOrInsertComputed(key, () => []).push({ source, timeMs });
  }

  /** Returns the differences by series key. */
  list(): Map<string, Difference> {
    const shared = new Map<string, Difference>();
    for (const [key, writes] of this.#writes) {
      writes.sort((a, b) => a.timeMs - b.timeMs);
      for (const [i, { source, timeMs }] of writes.entries()) {
        const earlier = writes[i - 1];
        if (earlier === undefined) continue;
        const inResource = earlier.source.resource.id !== source.resource.id;
        const inScope = earlier.source.scopeId !== source.scopeId;
        if (inResource ? timeMs - earlier.timeMs >= CONCURRENT_MS : !inScope) continue;
        const difference = shared.getOrInsert(key, { inResource, inScope });
        difference.inResource ||= inResource;
        difference.inScope ||= inScope;
      }
    }
    return shared;
  }
}
