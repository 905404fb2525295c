/** Opens a QUIC link beside a working WebSocket, and retries with backoff when QUIC fails. */
import { backoffMs, type Fault } from '@ringwatch/kernel';
import type { ServerFrame } from '@ringwatch/live';
import type { Link, LinkEvents } from './link.ts';
import type { Settings } from './options.ts';
import { QuicLink } from './quic-link.ts';

const RETRY_BASE_MS = 5_000;
const RETRY_MAX_MS = 300_000;
/** A session that lasts this long resets the backoff. */
const STABLE_AFTER_MS = 60_000;

export class QuicUpgrade {
  #link: Link | undefined;
  #ready: Link | undefined;
  #failures = 0;
  #notBeforeMs = -Infinity;
  #takenAtMs = Infinity;
  #cancelTimer = (): void => undefined;

  constructor(
    private readonly settings: Settings,
    private readonly linkEvents: LinkEvents,
  ) {}

  /** True if `link` is the attempt in progress. */
  owns(link: Link): boolean {
    return link === this.#link;
  }

  /**
   * Starts an attempt once the backoff has passed.
   * @returns the reason if QUIC cannot be used at all.
   */
  start(gateway: string, features: readonly string[]): string | undefined {
    this.stop();
    const { clock, openSession } = this.settings;
    if (openSession === undefined) return 'this platform has no WebTransport';
    if (!features.includes('webtransport')) return 'the gateway has QUIC off';
    this.#cancelTimer = clock.after(Math.max(0, this.#notBeforeMs - clock.monotonicMs()), () => {
      this.#link = new QuicLink(gateway, this.settings, openSession, this.linkEvents);
    });
    return undefined;
  }

  noteFrame(link: Link, frame: ServerFrame): void {
    if (frame.type === 'welcome') this.#ready = link;
  }

  /** Hands the link over to the caller if it is ready. */
  take(): Link | undefined {
    const ready = this.#ready;
    if (ready === undefined) return undefined;
    this.#link = this.#ready = undefined;
    this.#takenAtMs = this.settings.clock.monotonicMs();
    return ready;
  }

  /** Records the failure of an attempt or of a link that was handed over, and returns its description. */
  noteFailure(fault: Fault): string {
    const { clock, random } = this.settings;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#takenAtMs >= STABLE_AFTER_MS) this.#failures = 0;
    this.#takenAtMs = Infinity;
    this.#notBeforeMs =
      nowMs + RETRY_BASE_MS + backoffMs(random, this.#failures++, RETRY_BASE_MS, RETRY_MAX_MS);
    return fault.detail;
  }

  skipBackoff(): void {
    this.#notBeforeMs = -Infinity;
  }

  stop(): void {
    this.#cancelTimer();
    this.#link?.close();
    this.#link = this.#ready = undefined;
  }
}
