/** The built-in rules and the `alert-rules` documents, as this broker's configuration reader knows them. */
import {
  builtInRulesEvery,
  DEFAULT_ALERTS_MAX,
  rulesOf,
  type KeyedRuleDocument,
  type Rule,
  type RuleSource,
} from '@ringwatch/alerting';
import { heartbeatRule } from '@ringwatch/alerting/internal';
import type { ConfigReader } from '@ringwatch/config-store';

const FAMILY = 'alert-rules';

export class ConfiguredRules implements RuleSource {
  #rules: readonly Rule[] | undefined;
  /** By key. An unchanged document stays the same object, and is therefore not parsed again. */
  readonly #documents = new Map<string, KeyedRuleDocument>();

  /** @param intervalMs the default interval of the built-in rules, and of documents that set none. */
  constructor(
    private readonly reader: Pick<ConfigReader, 'list' | 'onChange' | 'sources'>,
    private readonly intervalMs: number,
    private readonly limit = DEFAULT_ALERTS_MAX,
    private readonly hasHeartbeat = false,
  ) {
    reader.onChange(({ family, key }) => {
      if (family !== FAMILY) return;
      this.#documents.delete(key);
      this.#rules = undefined;
    });
  }

  get rules(): readonly Rule[] {
    const { reader, intervalMs, limit } = this;
    if (this.#rules !== undefined) return this.#rules;
    const documents = reader.list(FAMILY).map((document) => this.#documents.get(document.key) ?? document);
    for (const document of documents) this.#documents.set(document.key, document);
    this.#rules = rulesOf(documents, {
      builtIn: [...builtInRulesEvery(intervalMs), ...(this.hasHeartbeat ? [heartbeatRule(intervalMs)] : [])],
      intervalMs,
      limit,
    });
    return this.#rules;
  }

  /** Only Consul counts if it is configured, because the Redis copy may be empty or behind. */
  isCurrent(key: string): boolean {
    const { sources } = this.reader;
    const status = sources.find(({ source }) => source === 'authority') ?? sources[0];
    if (status === undefined) return true;
    if (status.fault !== undefined || status.held.includes(FAMILY)) return false;
    return status.unreadableIds?.includes(`${FAMILY}/${key}`) !== true;
  }
}
