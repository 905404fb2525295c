/** Checks the states of a watch as they arrive. */
import type { State, Version } from '@ringwatch/consul-client';

export class Watched {
  /** The first violated invariant. */
  violation: string | undefined;
  /** Number of states received. */
  count = 0;
  /** The latest value in comparable form; undefined before the first state. */
  shown: string | undefined;

  private constructor(readonly name: string) {}

  static of<T>(name: string, states: AsyncIterable<State<T>>, show: (value: T) => string): Watched {
    const watched = new Watched(name);
    void watched.#read(states, show);
    return watched;
  }

  async #read<T>(states: AsyncIterable<State<T>>, show: (value: T) => string): Promise<void> {
    let before: Version | undefined;
    for await (const { value, version } of states) {
      const { generation, index } = version;
      const isLater =
        before === undefined ||
        generation > before.generation ||
        (generation === before.generation && index > before.index);
      if (!isLater) {
        const [was, is] = [JSON.stringify(before), JSON.stringify(version)];
        this.violation ??= `${this.name}: version ${is} came after ${was}`;
      }
      before = version;
      this.shown = show(value);
      this.count++;
    }
  }
}
