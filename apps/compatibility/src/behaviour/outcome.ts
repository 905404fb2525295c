/** Reduces the outcome of a call to the facts that a program can rely on, such as `body.accepted = 2`. */
import type { Break } from '../break.ts';
import { toRelativeTimes } from './base-time.ts';

export interface Outcome {
  /** The HTTP status, the gRPC status or the exit status. */
  readonly status: number | string;
  readonly headers?: Readonly<Record<string, unknown>>;
  readonly body?: unknown;
}

/**
 * How much of a body is recorded: its values, the types of its fields, or nothing. `types` suits lists that
 * later releases extend, and `status` suits bodies whose fields depend on timing or on the machine.
 */
export type Precision = 'values' | 'types' | 'status';

/** The facts of each call, by its name. */
export type Behaviour = ReadonlyMap<string, readonly string[]>;

/** These fields hold messages for people, or values that differ between runs. Only their types are facts. */
const UNSTABLE_FIELDS = new Set(
  [
    'detail error errorMessage message messages why missingText warnings infos problems notes',
    'firstSeen lastSeen firstSeenMs lastSeenMs stalenessMs ageMs at atMs time tookMs',
    'index logIndex applied logId version etag file hash',
  ].flatMap((names) => names.split(' ')),
);
const INDENT = '  ';

export function toFacts({ body, ...head }: Outcome, precision: Precision): string[] {
  const facts = Object.entries(head).flatMap(([name, value]) => listFacts(name, value, true));
  if (precision !== 'status') facts.push(...listFacts('body', body, precision === 'values'));
  return [...new Set(facts)];
}

function listFacts(path: string, value: unknown, isExact: boolean): string[] {
  if (value === undefined) return [];
  if (Array.isArray(value)) {
    const items = value.flatMap((item, i) => listFacts(`${path}.${isExact ? i : '*'}`, item, isExact));
    return [isExact ? `${path}.length = ${value.length}` : `${path} is array`, ...items];
  }
  if (typeof value === 'object' && value !== null) {
    return Object.entries(value).flatMap(([name, field]) =>
      listFacts(`${path}.${name}`, field, isExact && !UNSTABLE_FIELDS.has(name)),
    );
  }
  if (isExact || value === null) return [`${path} = ${toRelativeTimes(JSON.stringify(value))}`];
  return [`${path} is ${typeof value}`];
}

/** Returns a break for each recorded fact that no longer holds. New calls and new fields pass. */
export function compareBehaviour(recorded: Behaviour, current: Behaviour): Break[] {
  return [...recorded].flatMap(([name, facts]) => {
    const currentFacts = current.get(name);
    if (currentFacts === undefined) return [{ item: name, problem: 'the call is no longer replayed' }];
    const lost = facts.filter((fact) => !currentFacts.includes(fact));
    return lost.map((fact) => {
      const path = parsePath(fact);
      const found = currentFacts.find((other) => parsePath(other) === path) ?? 'no such field';
      return { item: `${name} ${path}`, problem: `expected ${fact}, got ${found}` };
    });
  });
}

function parsePath(fact: string): string {
  return fact.replace(/ (=|is) .*/, '');
}

export function formatBehaviour(behaviour: Behaviour): string {
  return Array.from(behaviour, ([name, facts]) => `${[name, ...facts].join(`\n${INDENT}`)}\n`).join('');
}

export function parseBehaviour(text: string): Behaviour {
  const behaviour = new Map<string, string[]>();
  for (const block of text.trimEnd().split(/\n(?=\S)/)) {
    const [name = '', ...facts] = block.split(`\n${INDENT}`);
    behaviour.set(name, facts);
  }
  return behaviour;
}
