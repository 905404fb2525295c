import { ID_PREFIX_CHARS } from '@ringwatch/cluster';

/** Returns a prefix of an id that is long enough to distinguish brokers. Commands accept it as an id. */
export function shortId(id: string | undefined): string {
  return id === undefined ? '-' : id.slice(0, ID_PREFIX_CHARS);
}
