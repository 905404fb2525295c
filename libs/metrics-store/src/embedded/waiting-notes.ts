/** Notes that wait for a transaction of the embedded store to take them along. */
export class WaitingNotes {
  readonly #notes = new Map<string, string>();

  /** @param put writes a note, inside a transaction. */
  constructor(private readonly put: (key: string, note: string) => void) {}

  get size(): number {
    return this.#notes.size;
  }

  get(key: string): string | undefined {
    return this.#notes.get(key);
  }

  set(key: string, note: string): void {
    this.#notes.set(key, note);
  }

  /** Writes all, inside a transaction. @returns what to call when that is committed. */
  save(): () => void {
    const saved = [...this.#notes];
    for (const [key, note] of saved) this.put(key, note);
    return () => {
      // Another one may have come meanwhile.
      for (const [key, note] of saved) if (this.#notes.get(key) === note) this.#notes.delete(key);
    };
  }
}
