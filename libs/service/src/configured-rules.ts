/**
 * Access rules that are configuration.
 *
 * 1. Until they are known every client is refused.
 * 2. While there are none, or none that can be read, what was known last stays.
 *
 * Tested by configured-rules.spec.ts.
 */
import { AccessRules } from '@ringwatch/access';
import { toFault } from '@ringwatch/kernel';

/** Where rules come from, and whether they are the newest. */
export interface RulesSource {
  readonly current: AccessRules;
  /** Why newer ones are not in use. */
  readonly problem: string | undefined;
  /** @returns how to stop. */
  onChanged(listener: () => void): () => void;
  close(): void;
}

export class ConfiguredRules implements RulesSource {
  #current = new AccessRules({ version: 1, roles: {}, tokens: {} });
  #text: string | undefined;
  #problem: string | undefined = 'they are not known yet';
  readonly #listeners = new Set<() => void>();

  get current(): AccessRules {
    return this.#current;
  }

  get problem(): string | undefined {
    return this.#problem;
  }

  /** What configuration says now; undefined: nothing. */
  take(document: unknown): void {
    const text = JSON.stringify(document);
    if (text === undefined) {
      this.#problem = 'configuration has none';
      return;
    }
    try {
      if (text !== this.#text) this.#current = AccessRules.parse(text);
      this.#problem = undefined;
    } catch (error) {
      this.#problem = toFault(error).detail;
      return;
    }
    if (text === this.#text) return;
    this.#text = text;
    for (const listener of this.#listeners) listener();
  }

  onChanged(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  close(): void {
    this.#listeners.clear();
  }
}
