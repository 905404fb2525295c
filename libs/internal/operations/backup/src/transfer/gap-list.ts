import type { Completeness, Missing } from '@ringwatch/contracts';

/** Maximum gaps that are listed individually. */
const LACKS_MAX = 20;

/** Logs and collects the gaps of responses, once per subject and reason. */
export class GapList {
  /** Describes the first gaps. */
  readonly listed: string[] = [];
  readonly #seen = new Set<string>();

  constructor(private readonly log: (line: string) => void) {}

  get count(): number {
    return this.#seen.size;
  }

  add(subject: string, completeness: Completeness | undefined): void {
    for (const missing of completeness?.missing ?? []) {
      const before = this.count;
      this.#seen.add(`${subject}\n${missing.why}`);
      if (this.count === before) continue;
      if (before === LACKS_MAX) this.log('further gaps are only counted');
      if (before >= LACKS_MAX) continue;
      const lack = `${subject} lacks ${lackText(missing)}`;
      this.listed.push(lack);
      this.log(lack);
    }
  }
}

function lackText({ what, from, to, why }: Missing): string {
  const time = (seconds: number): string => new Date(seconds * 1_000).toISOString();
  const since = from === undefined ? '' : ` from ${time(from)}`;
  const until = to === undefined ? '' : ` up to ${time(to)}`;
  return `${what}${since}${until}: ${why}`;
}
