import {
  SETTINGS_KEY,
  formatVersion,
  describeSourceProblem,
  type ConfigReader,
} from '@ringwatch/config-store';
import { DEFAULT_RETENTION } from '@ringwatch/redis-keyspace';
import type { Check } from '@ringwatch/service';

const INTERVAL_MS_DEFAULT = 1_000;

/** The current settings and their source, for the status page. */
export interface SettingsDescription {
  readonly intervalMs: number;
  readonly source: string;
  readonly version: string;
  readonly ageMs: number | null;
}

/** The run-time settings from config-sync that apply to a gateway. */
export class GatewaySettings {
  readonly #reader: ConfigReader;
  readonly #authority: string;

  /** @param authority the name of the source of truth: `consul`, or `embedded` for the one in config-sync. */
  constructor(reader: ConfigReader, authority = 'authority') {
    this.#reader = reader;
    this.#authority = authority;
  }

  /** How often hosts are expected to report. */
  get intervalMs(): number {
    return this.#reader.get('brokers', SETTINGS_KEY).value?.intervalMs ?? INTERVAL_MS_DEFAULT;
  }

  /** The retention of hosts without a route. */
  get historyRetentionMs(): number {
    return this.#reader.get('brokers', SETTINGS_KEY).value?.historyRetentionMs ?? DEFAULT_RETENTION.historyMs;
  }

  /** Calls `listener` with the interval after each change of it. */
  onInterval(listener: (intervalMs: number) => void): void {
    let known = this.intervalMs;
    this.#reader.onChange(() => {
      const { intervalMs } = this;
      if (intervalMs === known) return;
      known = intervalMs;
      listener(intervalMs);
    });
  }

  describe(): SettingsDescription {
    const { source, version, ageMs } = this.#reader.get('brokers', SETTINGS_KEY);
    return {
      intervalMs: this.intervalMs,
      source: this.#nameOf(source),
      version: formatVersion(version),
      ageMs: Number.isFinite(ageMs) ? ageMs : null,
    };
  }

  /** Always ready, but degraded while a source fails, withholds a change or is unreadable. */
  check(): Check {
    const problems = this.#reader.sources.flatMap((status) => {
      const trouble = describeSourceProblem(status);
      return trouble === undefined ? [] : [`${this.#nameOf(status.source)}: ${trouble}`];
    });
    return problems.length === 0 ? { state: 'ok' } : { state: 'degraded', detail: problems.join('; ') };
  }

  /** The reader uses one protocol for both sources of truth, so it cannot tell them apart. */
  #nameOf(source: string): string {
    return source === 'authority' ? this.#authority : source;
  }
}
