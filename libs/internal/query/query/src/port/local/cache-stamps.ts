/** The stamps of a replica and its store. Cached data is valid only while they are unchanged. */
import { randomUUID } from 'node:crypto';
import type { History, ChangeReader } from '@ringwatch/replica';

const generationIds = new WeakMap<object, string>();

/** Names the replica's current revisions, uniquely across brokers and restarts. */
export function generationOf({ revisions: { generation } }: ChangeReader): string {
  let id = generationIds.get(generation);
  if (id === undefined) generationIds.set(generation, (id = randomUUID()));
  return id;
}

/** Changes when the store is replaced, or is found to have lost data. */
export function storeStamp({ target, mark }: History): string {
  const { identity, lostUntil, ends } = mark() ?? {};
  return JSON.stringify([target.id, identity?.server, identity?.data, lostUntil, ends]);
}
