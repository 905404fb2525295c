/** Seeded fuzzers of the parsers of credentials and listings. */
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../../../tools/services/seeds.mjs';
import { parseS3Credentials, readS3Credentials } from './s3-credentials.ts';
import { parseListing } from './s3-xml.ts';

const SEEDS = seedList('S3_PARSER_SEEDS', { quick: 1, full: 100 });
const ROUNDS = 100;
const PARSERS = { parseS3Credentials, parseListing };
const FORMS: ((key: string, secret: string) => string)[] = [
  (key, secret) => `[other]\naccess_key=x\nsecret_key=y\n[default]\naccess_key=${key}\nsecret_key=${secret}`,
  (key, secret) =>
    `; keys\n[profile a]\naws_access_key_id = ${key} # new\naws_secret_access_key = ${secret}\n`,
  (key, secret) =>
    `export AWS_ACCESS_KEY_ID="${key}"\nexport AWS_SECRET_ACCESS_KEY='${secret}'\nAWS_REGION=a`,
  (key, secret) => `accessKey: ${key}\n\n  secretKey: ${secret}  `,
  (key, secret) => `User name,Access key ID,Secret access key\nringwatch,${key},"${secret}"\n`,
  (key, secret) => `Note,User name,Access key ID,Secret access key\n,"ops, ""eu; us""",${key},${secret}\n`,
  (key, secret) => `User name;Access key ID;Secret access key\nops, eu;${key};${secret}\n`,
  (key, secret) => JSON.stringify({ AccessKey: { AccessKeyId: key, SecretAccessKey: secret } }, null, 2),
];
const ESCAPES = [
  ['a', 'a'],
  ['007', '007'],
  [' a ', ' a '],
  ['é', '&#233;'],
  ['<', '&lt;'],
  ['&lt;', '&amp;lt;'],
  ['"', '&#x22;'],
] as const;

function fuzz(seed: number, parsers: typeof PARSERS): void {
  const random = new SeededRandom(seed);
  const pick = <T>(from: ArrayLike<T>): T => from[randomBelow(random, from.length)] as T;
  const word = (): string => Array.from({ length: 20 }, () => pick('aZ09/+=:_-')).join('');
  const mutate = (text: string): string =>
    text.replaceAll(/./g, (char) => (random.next() < 0.02 ? pick('<&"{[,=\n é') : char));
  for (let round = 0; round < ROUNDS; round++) {
    const keys = { accessKeyId: word(), secretAccessKey: word() };
    const file = pick(FORMS)(keys.accessKeyId, keys.secretAccessKey).replaceAll(
      '\n',
      pick(['\n', '\r\n', '\r']),
    );
    expect(parsers.parseS3Credentials(file), 'wrong keys').toEqual(keys);
    expect(faultOf(() => parsers.parseS3Credentials(mutate(file)))).not.toContain(keys.secretAccessKey);

    const names = Array.from({ length: round % 4 }, () => pick(ESCAPES));
    const next = pick([undefined, word()]);
    const entries = names.map(
      ([, escaped], bytes) => `<Contents><Key>${escaped}</Key><Size>${bytes}</Size></Contents>`,
    );
    const paging =
      next && `<IsTruncated>true</IsTruncated><NextContinuationToken>${next}</NextContinuationToken>`;
    const xml = `<ListBucketResult>${entries.join('\n')}${paging ?? ''}</ListBucketResult>`;
    expect(parsers.parseListing(xml), 'wrong listing').toEqual({
      objects: names.map(([name], bytes) => ({ name, bytes })),
      next,
    });
    expect(
      faultOf(() => parsers.parseListing(xml.slice(0, randomBelow(random, xml.length)))),
      'truncated listing',
    ).not.toBe('');
    faultOf(() => parsers.parseListing(mutate(xml)));
  }
}

/** Returns the message of a fault, or '' without one. @throws any other error. */
function faultOf(parse: () => unknown): string {
  try {
    parse();
    return '';
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}

test.each(SEEDS)('seed %i: valid input reads back, and other input gives a value or a fault', (seed) => {
  expect(() => fuzz(seed, PARSERS)).not.toThrow();
});

test.each([
  ['s3/s3-credentials.ts', 'text.split(/[\\r\\n]/)', 'text.split(/\\n/)', 'secret key is missing'],
  ['s3/s3-credentials.ts', "profiles.get('default') ??", '[...profiles.values()][0] ??', 'wrong keys'],
  ['s3/s3-credentials.ts', '(?:"[^"]*")*', '', 'secret key is missing'],
  ['s3/s3-xml.ts', 'if (!xml.includes(`</${root}>`)) return undefined;', '', 'truncated listing'],
  ['s3/s3-xml.ts', 'entityDecoder: new EntityDecoder(),', '', 'wrong listing'],
])('the fuzzer finds a bug in %s at %s', async (file, from, to, violation) => {
  const planted = await importWithBug<object>(new URL('..', import.meta.url), [file, from, to], file);
  expect(() => fuzz(1, { ...PARSERS, ...planted })).toThrow(violation);
});

test.each([
  ['[a]\naccess_key=1\nsecret_key=2\n[b]\naccess_key=3\nsecret_key=4', 'name one of them [default]'],
  ['access_key=1\naccess_key=2\nsecret_key=3', 'accessKeyId has two values'],
  ['access_key=1\nsecret_key=“2”', 'outside ASCII'],
  ['password', 'the access key or the secret key is missing'],
])('%j is refused', (text, message) => {
  expect(() => parseS3Credentials(text)).toThrow(message);
});

test('without a file or variables, there are no credentials', () => {
  expect(() => readS3Credentials(undefined, {})).toThrow('set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
});
