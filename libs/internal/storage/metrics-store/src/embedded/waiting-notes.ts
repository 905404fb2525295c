/** Buffers notes until the next transaction of the embedded store persists them. */
export class WaitingNotes {
  readonly #notes = new Map<string, string>();

  /** @param put writes a note, inside a transaction. */
  constructor(private readonly put: (key: string, note: string) => void) {}

  get size(): number {
    return this.#notes.size;
  }

  keys(): IterableIterator<string> {
    return this.#notes.keys();
  }

  get(key: string): string | undefined {
    return this.#notes.get(key);
  }

  set(key: string, note: string): void {
    this.#notes.set(key, note);
  }

  /** Writes all notes inside a transaction. @returns a function to call after the commit. */
  save(): () => void {
    const saved = [...this.#notes];
    for (const [key, note] of saved) this.put(key, note);
    return () => {
      // Keep a note that was replaced in the meantime.
      for (const [key, note] of saved) if (this.#notes.get(key) === note) this.#notes.delete(key);
    };
  }
}
