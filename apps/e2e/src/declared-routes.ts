/** The routes of a process and the right that each requires, as logged at `--log-level debug`. */
import type { ChildApp } from '@ringwatch/testing';

export interface Route {
  readonly method: string;
  readonly url: string;
  readonly right: string;
}

/** Each kind has its own test matrix. A method that is not listed here is an HTTP method. */
const KINDS: Readonly<Record<string, RouteKind>> = {
  CALL: 'call',
  PATTERN: 'pattern',
  UPGRADE: 'socket',
  FRAME: 'frame',
};

type RouteKind = 'http' | 'call' | 'pattern' | 'socket' | 'frame';

export function routesOf({ lines }: Pick<ChildApp, 'lines'>, kind: RouteKind): readonly Route[] {
  return lines
    .filter((line) => line.includes('"msg":"routes"'))
    .flatMap((line) => (JSON.parse(line) as { readonly routes: readonly Route[] }).routes)
    .filter(({ method }) => (KINDS[method] ?? 'http') === kind);
}
