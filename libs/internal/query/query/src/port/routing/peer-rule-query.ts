/** A rule's query at another broker, and the server side of it. The transport is `RuleService.RunQuery`. */
import type { Expansion, RuleQuery, RuleQueryResult, RuleSample, RunRuleQuery } from '@ringwatch/alerting';
import type { ReadFrame } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import type { Histogram } from '@ringwatch/promql/internal/histograms';
import { withHeartbeats } from '../../runtime/heartbeats.ts';
import { framesOf, messagesOf } from '../read-frames.ts';
import { decodeWire, encodeWire } from '../wire-format.ts';
import { HEARTBEAT } from './peer-source.ts';
import { untilSilent } from './silence.ts';

interface WireResult extends Omit<RuleQueryResult, 'samples' | 'expansions'> {
  /** The values of the samples, because JSON has no NaN, infinity or -0. */
  readonly values: Float64Array;
  /** Parallel to `values`. Absent if all samples are floats. */
  readonly histograms?: readonly (Histogram | null)[];
  /** {@link Texts} as JSON, because the wire format would inspect every label. */
  readonly texts: string;
}

interface Texts {
  readonly samples: readonly Omit<RuleSample, 'value' | 'histogram'>[];
  readonly expansions: readonly (readonly [key: string, entries: EntryOf<Expansion>[]])[];
}

type EntryOf<T> = T extends Iterable<infer Entry> ? Entry : never;

/** @throws {Fault} the query's own, or `unavailable` if the broker fails or is silent. */
export async function callRuleQuery(
  call: (query: Buffer, signal: AbortSignal) => AsyncIterable<ReadFrame>,
  query: RuleQuery,
  clock: Clock,
  signal: AbortSignal,
): Promise<RuleQueryResult> {
  const frames = untilSilent((until) => call(encodeWire(query), until), clock, signal);
  let result: WireResult | undefined;
  // The loop outlasts the only message, because leaving it would reset the HTTP/2 stream.
  for await (const message of messagesOf(frames, signal)) result = message as WireResult;
  if (result === undefined) throw new Fault('unavailable', 'the broker ended a rule query without a result');
  return fromWire(result);
}

export function serveRuleQuery(
  run: RunRuleQuery,
  query: Buffer,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<ReadFrame> {
  const frames = framesOf(async function* () {
    yield toWire(await run(decodeWire(query) as RuleQuery, signal));
  });
  return withHeartbeats(frames, HEARTBEAT, clock);
}

function toWire({ samples, expansions, ...rest }: RuleQueryResult): WireResult {
  const texts: Texts = {
    samples: samples.map(({ value: _value, histogram: _histogram, ...sample }) => sample),
    expansions: Array.from(expansions, ([key, expansion]) => [key, [...expansion]]),
  };
  const hasHistograms = samples.some(({ histogram }) => histogram !== undefined);
  return {
    ...rest,
    values: Float64Array.from(samples, ({ value }) => value),
    ...(hasHistograms && { histograms: samples.map(({ histogram }) => histogram ?? null) }),
    texts: JSON.stringify(texts),
  };
}

function fromWire({ values, histograms, texts, ...rest }: WireResult): RuleQueryResult {
  const { samples, expansions } = JSON.parse(texts) as Texts;
  return {
    ...rest,
    samples: samples.map((sample, i) => ({
      ...sample,
      value: values[i] as number,
      histogram: histograms?.[i] ?? undefined,
    })),
    expansions: new Map(expansions.map(([key, entries]) => [key, new Map(entries)])),
  };
}
