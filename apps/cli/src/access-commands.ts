/** `ringwatch access`: the tokens that clients need, and what each may do. */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  AccessRules,
  hashSecret,
  parseToken,
  readSessionKeys,
  SESSION_KEY_BYTES,
  formatSessionKeys,
  formatToken,
  TOKEN_BYTES,
  type AccessDocument,
  type TokenParts,
  type TokenRule,
} from '@ringwatch/access';
import { decodeText } from '@ringwatch/kernel/internal/text';
import { Option, type Command } from 'commander';
import { EXIT, Failure, type GlobalFlags } from './broker-api.ts';
import { table } from './cluster-view.ts';
import { alone, replace, withRules, type RulesPlace } from './rules-place.ts';

const OWNER_ONLY = 0o600;
const DAY_MS = 86_400_000;
const ROLES: AccessDocument['roles'] = {
  admin: ['report', 'read', 'metrics', 'configure', 'operate'],
  viewer: ['read'],
  sender: ['report'],
  scraper: ['metrics'],
};

interface Flags {
  readonly file: string;
  readonly role: string;
  readonly days?: string;
  readonly out: string;
}

const fileOption = (): Option =>
  new Option('-f, --file <file>', 'that of --access of the processes, or the URL of a config-sync').default(
    'access.json',
  );

export function addAccessCommands(program: Command): void {
  const access = program.command('access').description('tokens that clients need, and what each may do');
  const within = (file: string, work: (rules: RulesPlace) => Promise<void>): Promise<void> =>
    withRules(file, program.opts<GlobalFlags>(), work);

  access
    .command('init')
    .description(`makes the rules, with the roles ${Object.keys(ROLES).join(', ')} and a token for you`)
    .addOption(fileOption())
    .option('--out <file>', 'for the token, which only you can read; - prints it', 'operator.token')
    .action(({ file, out }: Flags) => within(file, (rules) => init(rules, file, out)));

  access
    .command('token <name>')
    .description('makes a token, and prints it this once')
    .addOption(fileOption())
    .requiredOption('--role <role>', 'one of those in the rules')
    .option('--days <number>', 'how long it is valid; default: until it is revoked')
    .action((name: string, flags: Flags) =>
      within(flags.file, async (rules) => {
        process.stdout.write(await addToken(rules, await read(rules), name, flags));
      }),
    );

  access
    .command('revoke <id>')
    .description('makes a token worthless; it stays in the rules, so that this is no mistake')
    .addOption(fileOption())
    .action((id: string, { file }: Flags) => within(file, (rules) => revoke(rules, id)));

  access
    .command('sign-out <id>')
    .description('ends all sessions of browsers that began with a token')
    .addOption(fileOption())
    .action((id: string, { file }: Flags) =>
      within(file, (rules) =>
        change(rules, id, (rule) => ({ ...rule, generation: (rule.generation ?? 0) + 1 })),
      ),
    );

  access
    .command('session-keys')
    .description('puts a new key of sessions before the last one; the same file is for all gateways')
    .addOption(
      new Option('-f, --file <file>', 'that of --session-keys of gateways').default('session-keys.json'),
    )
    .action(({ file }: Flags) => alone(file, () => renewSessionKeys(file)));

  access
    .command('list')
    .description('the tokens, without their secrets')
    .addOption(fileOption())
    .action(({ file }: Flags) =>
      within(file, async (rules) => {
        const rows = Object.entries((await read(rules)).tokens).map(
          ([id, { name, role, expires = '', revoked = '' }]) => {
            return [id, name, role, revoked === '' ? expires && `until ${expires}` : `revoked ${revoked}`];
          },
        );
        process.stdout.write(table([['id', 'name', 'role', ''], ...rows]));
      }),
    );
}

async function init(rules: RulesPlace, place: string, out: string): Promise<void> {
  if ((await rules.read()) !== undefined) throw new Failure(`${place} has some already`);
  const begin = (): Promise<string> =>
    addToken(rules, { version: 1, roles: ROLES, tokens: {} }, 'first operator', { role: 'admin' });
  if (out === '-') return void process.stdout.write(await begin());
  if (resolve(out) === resolve(place)) throw new Failure('--out is the file of the rules', EXIT.usage);
  if (existsSync(out)) throw new Failure(`${out} is there already: name another file with --out`);
  // Before the rules: they would be of no use with a token that could not be kept.
  writeFileSync(out, '', { flag: 'wx', mode: OWNER_ONLY });
  try {
    writeFileSync(out, await begin());
  } catch (error) {
    rmSync(out);
    throw error;
  }
  process.stdout.write(`your token is in ${out}\n`);
}

function revoke(rules: RulesPlace, id: string): Promise<void> {
  return change(rules, id, (rule) => {
    if (rule.revoked !== undefined) throw new Failure(`${id} was revoked on ${rule.revoked}`);
    return { ...rule, revoked: new Date().toISOString() };
  });
}

async function change(rules: RulesPlace, id: string, changed: (rule: TokenRule) => TokenRule): Promise<void> {
  const { tokens, ...rest } = await read(rules);
  const rule = Object.hasOwn(tokens, id) ? tokens[id] : undefined;
  if (rule === undefined) throw new Failure(`there is no token ${id}`);
  await rules.write({ ...rest, tokens: { ...tokens, [id]: changed(rule) } });
}

/** @returns the token, as a line. */
async function addToken(
  rules: RulesPlace,
  { tokens, ...rest }: AccessDocument,
  name: string,
  { role, days }: Pick<Flags, 'role' | 'days'>,
): Promise<string> {
  if (days !== undefined && !/^[1-9]\d{0,4}$/.test(days))
    throw new Failure(`--days ${days} is no number of days`, EXIT.usage);
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const { id, secret } = parseToken(token) as TokenParts;
  const expires =
    days === undefined ? {} : { expires: new Date(Date.now() + Number(days) * DAY_MS).toISOString() };
  const rule = { name, role, hash: hashSecret(secret).toString('hex'), ...expires };
  await rules.write({ ...rest, tokens: { ...tokens, [id]: rule } });
  return `${token}\n`;
}

async function read(rules: RulesPlace): Promise<AccessDocument> {
  const document = await rules.read();
  if (document === undefined) throw new Failure('there are no rules: ringwatch access init makes them');
  for (const warning of AccessRules.parse(JSON.stringify(document)).warnings)
    process.stderr.write(`ringwatch: warning: access rules: ${warning}\n`);
  return document;
}

async function renewSessionKeys(file: string): Promise<void> {
  const before = existsSync(file) ? readSessionKeys(decodeText(readFileSync(file), { source: file })) : [];
  await replace(file, formatSessionKeys(randomBytes(6), randomBytes(SESSION_KEY_BYTES), before));
}
