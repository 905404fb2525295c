/** The health of one source of a reader. A scope is a watch or a family that fails independently. */
import type { Logger } from '@ringwatch/kernel';
import type { SourceStatus } from '../source-status.ts';

export class SourceState {
  readonly held = new Set<string>();
  /** The number of failed reads. */
  errors = 0;
  readonly #faults = new Map<string, string>();
  readonly #denied = new Map<string, string>();
  readonly #unreadable = new Map<string, ReadonlyMap<string, string>>();
  readonly #contactedAtMs = new Map<string, number>();
  #isAwaited = true;

  /** @param onOutage is called with the first fault, and with undefined when all scopes respond again. */
  constructor(
    private readonly source: SourceStatus['source'],
    private readonly logger: Logger,
    private readonly onOutage?: (detail: string | undefined) => void,
  ) {}

  get status(): SourceStatus {
    const [fault = this.#isAwaited ? 'has not answered yet' : undefined] = this.#faults.values();
    const unreadable = [...this.#unreadable.values()].flatMap((errors) => [...errors.values()]);
    const unreadableIds = [...this.#unreadable].flatMap(([scope, errors]) =>
      Array.from(errors.keys(), (key) => documentId(scope, key)),
    );
    const ids = unreadableIds.length > 0 && { unreadableIds };
    const denied = this.#denied.size > 0 && { denied: [...this.#denied.values()] };
    return { source: this.source, fault, held: [...this.held], unreadable, ...ids, ...denied };
  }

  /** The Unix time in milliseconds at which the source last confirmed `family`, or else any family. */
  contactedAtMs(family?: string): number | undefined {
    if (family !== undefined) return this.#contactedAtMs.get(family);
    return this.#contactedAtMs.size === 0 ? undefined : Math.max(...this.#contactedAtMs.values());
  }

  recordContact(scope: string, families: readonly string[], atMs: number): void {
    if (this.#faults.delete(scope) && this.#faults.size === 0) this.onOutage?.(undefined);
    this.#denied.delete(scope);
    if (families.length > 0) this.#isAwaited = false;
    for (const family of families) this.#contactedAtMs.set(family, atMs);
  }

  recordFault(scope: string, detail: string): void {
    if (this.#faults.size === 0) this.onOutage?.(detail);
    this.#faults.set(scope, detail);
    this.errors++;
  }

  /** Records that ACLs deny an optional family. That is not a fault of the source. */
  recordDenial(family: string, detail: string): void {
    if (!this.#denied.has(family)) this.logger.warn({ family, detail }, 'cannot follow a family');
    this.#faults.delete(family);
    this.#denied.set(family, `${family}: ${detail}`);
  }

  /** Records the errors of unreadable documents by key, and logs each new error once. */
  recordUnreadable(scope: string, errors: ReadonlyMap<string, string>): void {
    const before = this.#unreadable.get(scope);
    for (const [key, detail] of errors) {
      if (before?.get(key) === detail) continue;
      const document = documentId(scope, key);
      this.logger.warn({ source: this.source, document, detail }, 'unreadable document');
    }
    this.#unreadable.set(scope, new Map(errors));
  }

  /** Clears the problems of a source that the reader has stopped following, except those of `kept`. */
  standBy(kept: readonly string[]): void {
    if (kept.length === 0) this.#isAwaited = false;
    for (const problems of [this.#faults, this.#denied, this.#unreadable, this.held]) {
      for (const scope of problems.keys()) if (!kept.includes(scope)) problems.delete(scope);
    }
  }
}

/** The keys of the scope '' are whole ids. */
function documentId(scope: string, key: string): string {
  return scope === '' ? key : `${scope}/${key}`;
}
