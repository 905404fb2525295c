/**
 * Selects the metric metadata that is worth a log entry. A remote_write 2.0 sender repeats its metadata in
 * every request, which would otherwise reach every partition each time.
 */
import type { Clock } from '@ringwatch/kernel';
import { hasControls } from '@ringwatch/metrics';
import type { MetricMetadata } from '@ringwatch/samples';
import { LRUCache } from 'lru-cache';

/** Unchanged metadata is stored again after this time, in case another broker has replaced it. */
const REFRESH_MS = 10 * 60_000;
const CACHED_CHARS_MAX = 4 * 1024 * 1024;
const NAME_CHARS_MAX = 1_024;
const HELP_CHARS_MAX = 2_048;
/** For the type and the unit. */
const WORD_CHARS_MAX = 64;

export class FreshMetadata {
  /** The monotonic time at which each description was stored. */
  readonly #storedMs = new LRUCache<string, number>({
    maxSize: CACHED_CHARS_MAX,
    sizeCalculation: (_, signature) => signature.length + 64,
  });

  constructor(private readonly clock: Clock) {}

  /**
   * Omits recently stored descriptions and those with an invalid name, and truncates long texts.
   * @param limitedSender a client with a host scope. The leader may omit its descriptions, so they count only
   * for that client.
   */
  select(metadata: readonly MetricMetadata[], limitedSender = ''): MetricMetadata[] {
    const staleMs = this.clock.monotonicMs() - REFRESH_MS;
    return metadata
      .filter(({ name }) => name !== '' && name.length <= NAME_CHARS_MAX && !hasControls(name))
      .map(({ name, type, help, unit }) => ({
        name,
        type: truncate(type, WORD_CHARS_MAX),
        help: truncate(help, HELP_CHARS_MAX),
        unit: truncate(unit, WORD_CHARS_MAX),
      }))
      .filter((item) => (this.#storedMs.get(signatureOf(item, limitedSender)) ?? -Infinity) <= staleMs);
  }

  markStored(metadata: readonly MetricMetadata[], limitedSender = ''): void {
    for (const item of metadata)
      this.#storedMs.set(signatureOf(item, limitedSender), this.clock.monotonicMs());
  }
}

/** `join` copies its parts, so the result does not keep a request's text alive. */
function signatureOf({ name, type, help, unit }: MetricMetadata, sender: string): string {
  return [sender, name, type, unit, help].join('\n');
}

function truncate(text: string, charsMax: number): string {
  return text.length <= charsMax ? text : text.slice(0, charsMax).toWellFormed();
}
