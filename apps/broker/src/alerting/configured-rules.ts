/** The built-in rules and the `alert-rules` documents, as this broker's configuration reader knows them. */
import { builtInRulesEvery, rulesOf, type Rule, type RuleSource } from '@ringwatch/alerting';
import type { ConfigReader } from '@ringwatch/config-store';

const FAMILY = 'alert-rules';

export class ConfiguredRules implements RuleSource {
  #rules: readonly Rule[] | undefined;

  /** @param intervalMs the default interval of the built-in rules, and of documents that set none. */
  constructor(
    private readonly reader: Pick<ConfigReader, 'list' | 'onChange' | 'sources'>,
    private readonly intervalMs: number,
  ) {
    reader.onChange(({ family }) => {
      if (family === FAMILY) this.#rules = undefined;
    });
  }

  get rules(): readonly Rule[] {
    const { reader, intervalMs } = this;
    this.#rules ??= rulesOf(reader.list(FAMILY), {
      builtIn: builtInRulesEvery(intervalMs),
      intervalMs,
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
