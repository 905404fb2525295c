import type { Completeness, GetMetricsReply, StreamMetricsEvent } from '@ringwatch/contracts';
import { MissingParts, type Missing } from '@ringwatch/replica';

const UNKNOWN_HOSTS_SHOWN = 20;

/** Accumulates the gaps and warnings of a stream in bounded memory. */
export class StreamStatus {
  readonly #gaps = new MissingParts();
  #stalenessMs = 0;
  readonly #unknownHosts: string[] = [];
  #unknownHostCount = 0;
  /** The warnings of every page so far. A selector that matches on any page needs no warning. */
  #commonWarnings: readonly string[] | undefined;

  addCompleteness(completeness: Completeness | undefined): void {
    this.#gaps.add((completeness?.missing ?? []) as readonly Missing[]);
    this.#stalenessMs = Math.max(this.#stalenessMs, completeness?.stalenessMs ?? 0);
  }

  addGap(gap: Missing): void {
    this.#gaps.add([gap]);
  }

  addPage({ completeness, warnings }: GetMetricsReply): void {
    this.addCompleteness(completeness);
    const messages = warnings?.messages ?? [];
    this.#commonWarnings = this.#commonWarnings?.filter((text) => messages.includes(text)) ?? messages;
  }

  addUnknownHost(hostId: string): void {
    if (++this.#unknownHostCount > UNKNOWN_HOSTS_SHOWN) return;
    this.#unknownHosts.push(`no host ${JSON.stringify(hostId)} has reported`);
  }

  /** @param hasSeenAll true if the call has read every page, and so knows which selectors never match. */
  fields(hasSeenAll: boolean): Pick<StreamMetricsEvent, 'completeness' | 'warnings'> {
    const missing = this.#gaps.all;
    const omitted = this.#unknownHostCount - this.#unknownHosts.length;
    const messages = [
      ...this.#unknownHosts,
      ...(omitted > 0 ? [`${omitted} more of the requested hosts have not reported`] : []),
      ...(hasSeenAll ? (this.#commonWarnings ?? []) : []),
    ];
    return {
      completeness: { partial: missing.length > 0, missing, stalenessMs: this.#stalenessMs },
      warnings: messages.length === 0 ? undefined : { messages },
    };
  }
}
