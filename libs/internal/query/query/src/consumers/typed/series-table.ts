/** Values by series key and host id. */
export class SeriesTable<T extends { readonly hostId: string; readonly key: string }> {
  readonly #byKey = new Map<string, Map<string, T>>();

  get(hostId: string, key: string): T | undefined {
    return this.#byKey.get(key)?.get(hostId);
  }

  add(value: T): T {
    this.#byKey.set(value.key, (this.#byKey.get(value.key) ?? new Map<string, T>()).set(value.hostId, value));
    return value;
  }

  values(): T[] {
    return [...this.#byKey.values()].flatMap((byHost) => [...byHost.values()]);
  }
}
