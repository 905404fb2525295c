/** The built-in rules and the `alert-rules` documents, as this broker's configuration reader knows them. */
import {
  builtInRulesEvery,
  DEFAULT_ALERTS_MAX,
  describeProblems,
  heartbeatRule,
  rulesOf,
  type KeyedRuleDocument,
  type Rule,
  type RuleSource,
} from '@ringwatch/alerting';
import type { ConfigReader } from '@ringwatch/config-store';
import { sleep, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';

const FAMILY = 'alert-rules';
/** Enough for thousands of ordinary rules. */
const FIRST_SLICE_MS = 1_000;
const SLICE_MS = 20;

export class ConfiguredRules implements RuleSource {
  #rules: readonly Rule[] = [];
  #isOutdated = true;
  #isValidating = false;
  /** By key. An unchanged document stays the same object, and is therefore not parsed again. */
  readonly #documents = new Map<string, KeyedRuleDocument>();

  /** @param intervalMs the default interval of the built-in rules, and of documents that set none. */
  constructor(
    private readonly reader: Pick<ConfigReader, 'list' | 'onChange' | 'sources'>,
    private readonly intervalMs: number,
    private readonly limit = DEFAULT_ALERTS_MAX,
    private hasHeartbeat = false,
    private readonly clock: Clock = systemClock,
  ) {
    reader.onChange(({ family, key }) => {
      if (family !== FAMILY) return;
      this.#documents.delete(key);
      this.#isOutdated = true;
    });
  }

  /** While costly documents are validated in the background, the previous rules stay in force. */
  get rules(): readonly Rule[] {
    if (this.#isOutdated && !this.#isValidating) void this.#update();
    return this.#rules;
  }

  get isValidating(): boolean {
    return this.#isValidating;
  }

  setHeartbeat(hasHeartbeat: boolean): void {
    this.#isOutdated ||= hasHeartbeat !== this.hasHeartbeat;
    this.hasHeartbeat = hasHeartbeat;
  }

  /** It completes synchronously, unless the validation exceeds the first time slice. */
  async #update(): Promise<void> {
    const { reader, intervalMs, limit, clock } = this;
    this.#isOutdated = false;
    this.#isValidating = true;
    const documents = reader.list(FAMILY).map((document) => this.#documents.get(document.key) ?? document);
    for (const document of documents) this.#documents.set(document.key, document);
    let pauseAtMs = clock.monotonicMs() + FIRST_SLICE_MS;
    for (const { value } of documents) {
      if (value !== undefined && !value.disabled) describeProblems(value);
      if (clock.monotonicMs() < pauseAtMs) continue;
      await sleep(clock, SLICE_MS);
      pauseAtMs = clock.monotonicMs() + SLICE_MS;
    }
    this.#rules = rulesOf(documents, {
      builtIn: [...builtInRulesEvery(intervalMs), ...(this.hasHeartbeat ? [heartbeatRule(intervalMs)] : [])],
      intervalMs,
      limit,
    });
    this.#isValidating = false;
  }

  /** Only Consul counts if it is configured, because the Redis copy may be empty or behind. */
  isCurrent(key: string): boolean {
    if (this.#isValidating) return false;
    const { sources } = this.reader;
    const status = sources.find(({ source }) => source === 'authority') ?? sources[0];
    if (status === undefined) return true;
    if (status.fault !== undefined || status.held.includes(FAMILY)) return false;
    return status.unreadableIds?.includes(`${FAMILY}/${key}`) !== true;
  }
}
