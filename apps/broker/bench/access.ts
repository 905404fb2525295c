/**
 * Measures the cost of authentication: ingest with mutual TLS, with a token and with neither; the latency of
 * a token check; the memory of many tokens; and the latency of other clients while one client floods.
 *
 * One broker with the embedded store runs with and without each feature, in alternating rounds. The latency
 * during the flood needs at least 25 rounds, because occasional slow disk syncs dominate its p99.
 *
 * usage: npm run bench -- access [MiB of reports per run, default 400] [rounds, default 5]
 */
import { randomBytes } from 'node:crypto';
import {
  AccessRules,
  checkRight,
  hashSecret,
  parseToken,
  formatToken,
  TOKEN_BYTES,
  type TokenRule,
} from '@ringwatch/access';
import { besideFlood } from './beside-flood.ts';
import { median, offerLoad } from './offer-load.ts';
import { pushRequests, REPORTS_PER_REQUEST } from './samples.ts';
import { startBroker, startBrokerForToken, startCertifiedBroker, type TargetServer } from './servers.ts';

const MIB = 1024 * 1024;
const IN_FLIGHT = 60;
const WARM_UP_PART = 0.1;
const TOKENS = 2_000;
const ROLES = 200;
const CHECKS = 200_000;
const CHECK_RUNS = 9;
/** Disk stalls dominate the p99, so this measurement needs more rounds to affect both cases equally. */
const TIMES_ROUNDS = 5;

const [mib = 400, rounds = 5] = process.argv.slice(2).map(Number);

function print(name: string, value: number, unit: string, against?: string, baseline = Number.NaN): void {
  const round = (number: number): number => Number(number.toPrecision(4));
  const beside = against === undefined ? {} : { against, ratio: round(value / baseline) };
  console.log(JSON.stringify({ bench: 'access', name, value: round(value), unit, ...beside }));
}

async function rateOf(start: () => Promise<TargetServer>): Promise<number> {
  const requests = pushRequests();
  const reports = Math.ceil((mib * MIB) / (requests[0]?.bytes.length as number)) * REPORTS_PER_REQUEST;
  const server = await start();
  try {
    const connection = server.connect();
    const sustained = {
      inFlight: IN_FLIGHT,
      warmUpReports: reports * WARM_UP_PART,
      reports,
      secondsMax: Infinity,
    };
    const { reportsPerSecond } = await offerLoad(connection, requests, { ...sustained, pids: server.pids });
    connection.close();
    return reportsPerSecond;
  } finally {
    await server.stop();
  }
}

/** Returns access rules with many tokens and roles, and one of the tokens. */
function manyRules(): { readonly rules: AccessRules; readonly token: string } {
  const given = Array.from({ length: TOKENS }, () => formatToken(randomBytes(TOKEN_BYTES)));
  const tokens = given.map((token, i): [string, TokenRule] => {
    const { id = '', secret = '' } = parseToken(token) ?? {};
    return [id, { name: `token ${i}`, role: `role-${i % ROLES}`, hash: hashSecret(secret).toString('hex') }];
  });
  const roles = Array.from({ length: ROLES }, (_, i) => [`role-${i}`, ['read', 'report']] as const);
  const document = { version: 1, roles: Object.fromEntries(roles), tokens: Object.fromEntries(tokens) };
  return { rules: AccessRules.parse(JSON.stringify(document)), token: given[0] as string };
}

const rates: Record<'without' | 'mutual TLS' | 'TLS and a token', number>[] = [];
for (let round = 0; round < rounds; round++) {
  rates.push({
    without: await rateOf(startBroker),
    'mutual TLS': await rateOf(startCertifiedBroker),
    'TLS and a token': await rateOf(startBrokerForToken),
  });
}
for (const way of ['mutual TLS', 'TLS and a token'] as const) {
  const ratio = median(rates.map((rate) => rate[way] / rate.without));
  const guarded = median(rates.map((rate) => rate[way]));
  print(`ingest with ${way}`, guarded, 'reports/s', 'without', guarded / ratio);
}

const before = process.memoryUsage();
const { rules, token } = manyRules();
const after = process.memoryUsage();
print(`memory of ${TOKENS} tokens and ${ROLES} roles`, (after.rss - before.rss) / MIB, 'MiB');
const tookMs = Array.from({ length: CHECK_RUNS }, () => {
  const startMs = performance.now();
  for (let i = 0; i < CHECKS; i++) checkRight(rules.identify(token, 0), 'read');
  return performance.now() - startMs;
});
print('check of a token', (median(tookMs) * 1_000) / CHECKS, 'µs');

const { aloneMs, besideFloodMs } = await besideFlood(TIMES_ROUNDS * rounds);
print('99 % wait beside a flood', besideFloodMs, 'ms', 'without', aloneMs);
