/**
 * The syntax of the search field: a host must match every word. `web` and `web-*` match anywhere in its name.
 * `role:db` and `role=d*` match a label by a prefix of its value.
 */
import { compileGlob } from '@ringwatch/kernel';
import type { FleetHost } from './fleet-store.ts';

export type HostTest = (host: Pick<FleetHost, 'id' | 'labels'>) => boolean;

/** Compiles the search text into a predicate. Empty text matches every host. */
export function compileFind(find: string): HostTest {
  const tests = find.toLowerCase().split(/\s+/).filter(Boolean).map(compileWord);
  return (host) => tests.every((test) => test(host));
}

function compileWord(word: string): HostTest {
  const inName = compileGlob(`*${word}*`);
  const [, label, value] = /^([^:=]+)[:=](.*)$/.exec(word) ?? [];
  if (label === undefined) return ({ id }) => inName(id.toLowerCase());
  const hasValue = compileGlob(`${value}*`);
  return ({ id, labels }) =>
    inName(id.toLowerCase()) || // Host names may contain colons too.
    Object.entries(labels).some(
      ([name, text]) => name.toLowerCase() === label && hasValue(text.toLowerCase()),
    );
}
