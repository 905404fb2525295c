/** Compares random sequences of joins, revocations and releases with a model. */
import {
  AccessRules,
  createTokenRule,
  formatToken,
  parseToken,
  TOKEN_BYTES,
  type AccessDocument,
} from '@ringwatch/access';
import { randomBelow, type Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import * as enrolmentRules from './enrolment-rules.ts';

const SEEDS = seedList('ENROLMENT_SEEDS', { quick: 40, full: 500 });
const HOSTS = ['web-1', 'web-2', 'constructor', 'scraped'];

/** Returns the first violation. */
function simulate(subject: typeof enrolmentRules, seed: number): string | undefined {
  const random = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
  const createToken = (): string =>
    formatToken(Uint8Array.from({ length: TOKEN_BYTES }, () => randomBelow(random, 256)));
  const admin = createToken();
  const { id: adminId, rule } = createTokenRule(parseToken(admin)!, { name: 'admin', role: 'admin' });
  let rules: AccessDocument = { version: 1, roles: { admin: ['operate'] }, tokens: { [adminId]: rule } };
  // By host: its token, `revoked` or `released`.
  const owners = new Map<string, string>();
  const issued: string[] = [];
  for (let step = 0; step < 40; step++) {
    const hostId = pick(HOSTS);
    const owner = owners.get(hostId);
    const action = pick(['join', 'join', 'steal', 'revoke', 'release']);
    if (action === 'release') {
      rules = subject.releaseHost(rules, hostId, step);
      owners.set(hostId, 'released');
    } else if (action === 'revoke' && owner !== undefined) {
      rules = subject.revokeHost(rules, hostId, step);
      if (owner !== 'released') owners.set(hostId, 'revoked');
    } else if (action !== 'revoke') {
      const token = createToken();
      const created = createTokenRule(parseToken(token)!, { name: hostId, role: '' });
      const request = { hostId, tokenId: action === 'steal' ? adminId : created.id, hash: created.rule.hash };
      const hasData = hostId === 'scraped' || owner !== undefined;
      const isFree = owner === 'released' || !hasData;
      try {
        rules = subject.enrolHost(rules, request, hasData);
        if (!isFree) return 'a taken id was enrolled';
        if (subject.enrolHost(rules, request, true) !== rules) return 'a repeated request changed the rules';
        owners.set(hostId, token);
        issued.push(token);
      } catch (error) {
        if ((error as Fault).code !== 'already_exists') throw error;
        if (isFree && action === 'join') return 'a free id was refused';
      }
    }
    const inForce = AccessRules.parse(JSON.stringify(rules));
    if (inForce.unreadable !== undefined) return 'the rules are invalid';
    const identify = (token: string) => {
      try {
        return inForce.identify(token, step);
      } catch {
        return undefined;
      }
    };
    if (identify(admin)?.role !== 'admin') return "the operator's token was replaced";
    for (const token of issued) {
      const permitted = HOSTS.filter((host) => identify(token)?.reports.has(host));
      const owned = HOSTS.filter((host) => owners.get(host) === token);
      if (permitted.join() !== owned.join()) return 'a token reports for the wrong hosts';
    }
    if (Object.keys(rules.tokens).length > 1 + 2 * HOSTS.length) return 'revoked tokens accumulate';
  }
  return undefined;
}

test('each host has at most one working token, which reports only for that host', () => {
  const failures = SEEDS.map((seed) => ({ seed, violation: simulate(enrolmentRules, seed) }));
  expect(failures.filter(({ violation }) => violation !== undefined)).toEqual([]);
});

test.each([
  [
    'rights === undefined ? hasData : rights.length > 0',
    '(rights?.length ?? 0) > 0',
    'a taken id was enrolled',
  ],
  ['if (existing !== undefined) throw', 'if (existing === null) throw', "the operator's token was replaced"],
  ['return { ...revoked, roles:', 'return { ...rules, roles:', 'a token reports for the wrong hosts'],
  ['new Set(earlier.slice(0, -1))', 'new Set<string>()', 'revoked tokens accumulate'],
])('the model finds a planted bug in "%s"', { tags: ['full'] }, async (from, to, violation) => {
  const file = 'server/enrolment-rules.ts';
  const planted = await importWithBug<typeof enrolmentRules>(
    new URL('..', import.meta.url),
    [file, from, to],
    file,
  );
  expect(SEEDS.map((seed) => simulate(planted, seed))).toContain(violation);
});
