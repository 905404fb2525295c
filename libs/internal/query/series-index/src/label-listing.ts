/** Lists the values of a label from the postings, at a cost that follows the values and not the series. */
import { NONE, type LabelIndex } from './label-index.ts';
import { SERIES_PER_STEP, type Steps } from './selector.ts';

export interface ListingFilter {
  /** False for a value that the caller already has. */
  readonly wants: (value: string) => boolean;
  /** Called with the series of a value until one is accepted. */
  readonly accepts: (id: number, value: string) => boolean;
}

export function* listValues(index: LabelIndex, name: string, { wants, accepts }: ListingFilter): Steps<void> {
  let visited = 0;
  for (const [value, pair] of index.pairsOf(name)) {
    if (!wants(value)) continue;
    for (
      let posting = index.newestPosting(pair);
      posting !== NONE;
      posting = index.previousPosting(posting)
    ) {
      visited++;
      if (visited % SERIES_PER_STEP === 0) yield SERIES_PER_STEP;
      if (accepts(index.seriesAt(posting), value)) break;
    }
  }
}
