/** Reads and writes the family `alert-rules` through config-sync. */
import {
  documentOf,
  listManagedRules,
  type ListedRule,
  type RuleDocument,
  type StoredRule,
} from '@ringwatch/alerting';
import { isSameName } from '@ringwatch/kernel/text';
import {
  CONFIG_SYNC_REMEDY,
  ConfigApi,
  configSyncOf,
  Failure,
  type BrokerApi,
  type Change,
  type ConfigSyncFlags,
  type Document,
  type Plan,
} from '@ringwatch/operator-client';

type RuleWrite = Omit<StoredRule, 'version'>;

interface RuleListing {
  readonly documents?: readonly StoredRule[];
  readonly unreadable?: readonly string[];
  readonly missing?: readonly StoredRule[];
}

const FAMILY = 'config/alert-rules';

/** Turns `alert-rules/NAME` into `alert-rules/KEY` if the name cannot be a key. Any other argument stays. */
export async function resolveRuleName(argument: string, flags: ConfigSyncFlags): Promise<string> {
  const [, name] = /^alert-rules\/(.*[^\w./-].*)$/.exec(argument) ?? [];
  if (name === undefined) return argument;
  const stored = await StoredRules.read(flags);
  const isKnown = stored.list().some((rule) => isSameName(rule.name, name));
  return isKnown ? `alert-rules/${stored.get(name).key}` : argument;
}

export class StoredRules {
  readonly #byKey: ReadonlyMap<string, StoredRule>;

  private constructor(
    private readonly configSync: BrokerApi,
    /** The rules in force, including those of `missingKeys`. */
    readonly documents: readonly StoredRule[],
    /** A message for each document that is corrupt in the source of truth. */
    readonly unreadable: readonly string[],
    /** The keys of the rules that the source of truth has lost. */
    readonly missingKeys: ReadonlySet<string>,
  ) {
    this.#byKey = new Map(documents.map((one) => [one.key, one]));
  }

  /** Reads the documents. Later writes fail if their document has changed since. */
  static async read(flags: ConfigSyncFlags): Promise<StoredRules> {
    const configSync = await configSyncOf(flags);
    const listing = (await configSync.request('GET', FAMILY)) as RuleListing | undefined;
    if (listing?.documents === undefined)
      throw new Failure(`the server is not config-sync; ${CONFIG_SYNC_REMEDY}`);
    const { documents, unreadable = [], missing = [] } = listing;
    const missingKeys = new Set(missing.map(({ key }) => key));
    return new StoredRules(configSync, [...documents, ...missing], unreadable, missingKeys);
  }

  /** The built-in and the stored rules. */
  list(): ListedRule[] {
    return listManagedRules(this.documents);
  }

  /** Finds a rule by its key, or else by its name. @throws {Failure} unless there is exactly one. */
  get(keyOrName: string): ListedRule {
    const rules = this.list();
    const keyed = rules.find(({ key }) => key === keyOrName);
    if (keyed !== undefined) return keyed;
    const named = rules.filter(({ name }) => isSameName(name, keyOrName));
    const [first] = named;
    if (first === undefined)
      throw new Failure(`no rule has the key "${keyOrName}"; "ringwatch rules list" shows the keys`);
    if (named.length === 1) return first;
    const keys = named.map(({ key, group }) => `${key} (group ${group})`).join(', ');
    throw new Failure(`${named.length} rules have the name "${keyOrName}"; pass one of their keys: ${keys}`);
  }

  /** Like {@link get}. A rule that is given twice is returned once. */
  getAll(keysOrNames: readonly string[]): ListedRule[] {
    const rules = keysOrNames.map((each) => this.get(each));
    return [...new Map(rules.map((rule) => [rule.key, rule])).values()];
  }

  async put(key: string, value: RuleDocument, option?: 'allowBroken'): Promise<void> {
    const version = this.#findVersion(key);
    const headers: Record<string, string> =
      version === undefined ? { 'if-none-match': '*' } : { 'if-match': `"${version}"` };
    const query = option === undefined ? '' : `?${option}=true`;
    await this.configSync.request('PUT', `${FAMILY}/${key}${query}`, { headers, value });
  }

  /** Returns the errors that {@link apply} would meet. */
  async validate(rules: readonly RuleWrite[]): Promise<Plan['errors']> {
    if (rules.length === 0) return [];
    return (await new ConfigApi(this.configSync).plan(this.#changesOf(rules))).errors;
  }

  async apply(rules: readonly RuleWrite[], deletedKeys: readonly string[], reason: string): Promise<void> {
    const changes = this.#changesOf([...rules, ...deletedKeys.map((key) => ({ key, value: undefined }))]);
    if (changes.length > 0) await new ConfigApi(this.configSync).apply(changes, reason);
  }

  /** @throws {Failure} unless a document has the key. */
  checkStored(key: string): void {
    if (this.#find(key) === undefined)
      throw new Failure(`the built-in rule ${key} cannot be deleted; use "ringwatch rules disable ${key}"`);
  }

  async delete(key: string): Promise<void> {
    await this.configSync.request('DELETE', `${FAMILY}/${key}`);
  }

  /** A built-in rule is disabled by a copy of it, which enabling deletes. @returns true after a change. */
  async setDisabled(key: string, isDisabled: boolean): Promise<boolean> {
    const [rule, stored] = [this.get(key), this.#find(key)];
    if ((rule.state === 'disabled') === isDisabled) return false;
    const { disabled: _, ...value } = stored?.value ?? documentOf(rule);
    if (isDisabled) await this.put(key, { ...value, disabled: true }, 'allowBroken');
    else if (rule.origin === 'built-in') await this.delete(key);
    else await this.put(key, value);
    return true;
  }

  #changesOf(rules: readonly Pick<Document, 'key' | 'value'>[]): (Change & Document)[] {
    return rules.map(({ key, value }) => {
      return { family: 'alert-rules', key, value, version: this.#findVersion(key) ?? '0-0' };
    });
  }

  /** A lost rule is written as a new one, which every version of config-sync accepts. */
  #findVersion(key: string): string | undefined {
    return this.missingKeys.has(key) ? undefined : this.#find(key)?.version;
  }

  #find(key: string): StoredRule | undefined {
    return this.#byKey.get(key);
  }
}
