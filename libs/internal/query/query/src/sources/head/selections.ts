/**
 * Caches the series that selectors match, with their label sets. The index is append-only, so a cached
 * selection is brought up to date by matching only the series that were added since.
 */
import { formatSeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { markReused } from '@ringwatch/promql/internal';
import { Selector, type Steps } from '@ringwatch/series-index';
import { LRUCache } from 'lru-cache';
import { compareCodeUnits } from '../../model/scan-order.ts';
import { hasSameTarget } from '../../model/selector-hosts.ts';
import type { HostedHead, HostOrigin } from './host-origin.ts';

/** Estimated sizes. A label set includes the keys and the JSON that queries derive from it. */
const BYTES = {
  selection: 16_384,
  perMatcherCharacter: 64,
  origin: 200,
  id: 12,
  labels: 800,
  perKeyCharacter: 4,
};
const LABELS_WORK = 200;
const LABELS_PER_STEP = 128;

export interface LabelledSeries {
  readonly id: number;
  readonly labels: Labels;
  readonly key: string;
  /** A label set with the same `HOST_LABELS`. The series of one target usually share it. */
  readonly target: Labels;
}

/** The matching series of one origin. */
export interface Match {
  readonly origin: HostOrigin;
  /** It only grows. */
  readonly ids: number[];
  /** A prefix of `ids`, ordered by key. */
  labelled: readonly LabelledSeries[];
}

interface PartitionMatches {
  /** The series below this id have been tested. */
  tested: number;
  /** The head's `removedOrigins` when the matches last had no removed origin. */
  removed: number;
  readonly byOrigin: Map<HostOrigin, Match>;
  /** In the order of a scan. It is replaced and never modified, because queries pause while they use it. */
  ordered: readonly Match[];
}

export class Selection {
  readonly #selector: Selector;
  readonly #partitions = new WeakMap<HostedHead, PartitionMatches>();

  constructor(
    matchers: readonly Matcher[],
    private readonly onGrown: (bytes: number) => void,
  ) {
    this.#selector = new Selector(matchers);
  }

  /** The matches. Undefined if they need an {@link update}. */
  current(head: HostedHead): readonly Match[] | undefined {
    const known = this.#partitions.get(head);
    if (known?.tested !== head.index.size) return undefined;
    if (known.removed !== head.removedOrigins) dropRemoved(known);
    known.removed = head.removedOrigins;
    return known.ordered;
  }

  /** Tests the series that the index has when it is called. */
  *update(head: HostedHead): Steps<void> {
    const known = this.#partitions.get(head) ?? {
      tested: 0,
      removed: head.removedOrigins,
      byOrigin: new Map(),
      ordered: [],
    };
    this.#partitions.set(head, known);
    const { size } = head.index;
    const ids = yield* this.#selector.match(head.index, known.tested, size);
    // Another query may have added some of the series during a pause.
    for (const id of ids) if (id >= known.tested) addMatch(known, head.originOf(id), id);
    known.tested = Math.max(known.tested, size);
    const newOrigins = known.byOrigin.size - known.ordered.length;
    if (newOrigins > 0) known.ordered = [...known.byOrigin.values()].sort(compareMatches);
    if (ids.length > 0) this.onGrown(ids.length * BYTES.id + newOrigins * BYTES.origin);
  }

  /** Builds the label sets that `match.labelled` lacks. */
  *label(match: Match): Steps<void> {
    const labelled = [...match.labelled];
    let bytes = 0;
    for (const id of match.ids.slice(labelled.length)) {
      const series = labelledSeries(match.origin, id, labelled.at(-1)?.target);
      labelled.push(series);
      bytes += BYTES.labels + series.key.length * BYTES.perKeyCharacter;
      if (labelled.length % LABELS_PER_STEP === 0) yield LABELS_PER_STEP * LABELS_WORK;
    }
    if (labelled.length <= match.labelled.length) return;
    match.labelled = labelled.sort((a, b) => compareCodeUnits(a.key, b.key));
    this.onGrown(bytes);
  }
}

/** The matchers of a cached expression are the same array in each of its queries. */
const cacheKeys = new WeakMap<readonly Matcher[], string>();

export class Selections {
  readonly #cache: LRUCache<string, { readonly selection: Selection; readonly bytes: number }>;

  constructor(bytesMax: number) {
    this.#cache = new LRUCache({ maxSize: Math.ceil(bytesMax), sizeCalculation: ({ bytes }) => bytes });
  }

  get bytes(): number {
    return this.#cache.calculatedSize;
  }

  /** @throws {Fault} `invalid_argument` for an invalid regular expression. */
  of(matchers: readonly Matcher[]): Selection {
    const key = cacheKeys.getOrInsertComputed(matchers, () => JSON.stringify(matchers));
    const known = this.#cache.get(key);
    if (known !== undefined) return known.selection;
    const selection = new Selection(matchers, (added) => {
      const entry = this.#cache.peek(key);
      if (entry?.selection === selection) this.#cache.set(key, { selection, bytes: entry.bytes + added });
    });
    this.#cache.set(key, { selection, bytes: BYTES.selection + key.length * BYTES.perMatcherCharacter });
    return selection;
  }
}

function dropRemoved(known: PartitionMatches): void {
  for (const { origin } of known.ordered) if (origin.isRemoved) known.byOrigin.delete(origin);
  known.ordered = known.ordered.filter(({ origin }) => !origin.isRemoved);
}

function addMatch({ byOrigin }: PartitionMatches, origin: HostOrigin, id: number): void {
  if (origin.isRemoved) return;
  let match = byOrigin.get(origin);
  if (match === undefined) {
    match = { origin, ids: [], labelled: [] };
    byOrigin.set(origin, match);
  }
  match.ids.push(id);
}

/** A host's imported series precede its reports. */
function compareMatches({ origin: a }: Match, { origin: b }: Match): number {
  return (
    compareCodeUnits(a.hostId, b.hostId) || Number(a.target !== undefined) - Number(b.target !== undefined)
  );
}

/** The key is the stored key, which lacks the host's labels in a report. */
function labelledSeries({ head, target }: HostOrigin, id: number, previous?: Labels): LabelledSeries {
  const labels = markReused(head.index.labelsOf(id));
  const own: Record<string, string> = Object.create(null);
  for (const name in labels)
    if (name !== METRIC_NAME && target?.[name] === undefined) own[name] = labels[name] as string;
  const key = formatSeriesKey(labels[METRIC_NAME] ?? '', own);
  return { id, labels, key, target: previous && hasSameTarget(previous, labels) ? previous : labels };
}
