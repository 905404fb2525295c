/** `ringwatch access`: manages tokens, roles and session keys. */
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
import { withFileLock, replace, withRules, type RulesStore } from './rules-store.ts';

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
  new Option('-f, --file <file>', 'the rules file given to --access, or the URL of config-sync').default(
    'access.json',
  );

export function addAccessCommands(program: Command): void {
  const access = program.command('access').description('manage tokens and roles');
  const onRules = (file: string, work: (rules: RulesStore) => Promise<void>): Promise<void> =>
    withRules(file, program.opts<GlobalFlags>(), work);

  access
    .command('init')
    .description(`create access rules with an admin token and the roles ${Object.keys(ROLES).join(', ')}`)
    .addOption(fileOption())
    .option(
      '--out <file>',
      'file for the admin token, readable only by you; - prints the token',
      'operator.token',
    )
    .action(({ file, out }: Flags) => onRules(file, (rules) => init(rules, file, out)));

  access
    .command('token <name>')
    .description('create a token and print it; it cannot be shown again')
    .addOption(fileOption())
    .requiredOption('--role <role>', 'a role that the rules define')
    .option('--days <number>', 'days until the token expires; default: never')
    .action((name: string, flags: Flags) =>
      onRules(flags.file, async (rules) => {
        process.stdout.write(await addToken(rules, await read(rules), name, flags));
      }),
    );

  access
    .command('revoke <id>')
    .description('revoke a token; it stays in the rules, marked as revoked')
    .addOption(fileOption())
    .action((id: string, { file }: Flags) => onRules(file, (rules) => revoke(rules, id)));

  access
    .command('sign-out <id>')
    .description('end all browser sessions that were started with a token')
    .addOption(fileOption())
    .action((id: string, { file }: Flags) =>
      onRules(file, (rules) =>
        change(rules, id, (rule) => ({ ...rule, generation: (rule.generation ?? 0) + 1 })),
      ),
    );

  access
    .command('session-keys')
    .description('rotate the session key, keeping the previous one; all gateways share the file')
    .addOption(
      new Option('-f, --file <file>', 'the file given to --session-keys').default('session-keys.json'),
    )
    .action(({ file }: Flags) => withFileLock(file, () => renewSessionKeys(file)));

  access
    .command('list')
    .description('list the tokens, without their secrets')
    .addOption(fileOption())
    .action(({ file }: Flags) =>
      onRules(file, async (rules) => {
        const rows = Object.entries((await read(rules)).tokens).map(
          ([id, { name, role, expires = '', revoked = '' }]) => {
            return [id, name, role, revoked === '' ? expires && `until ${expires}` : `revoked ${revoked}`];
          },
        );
        process.stdout.write(table([['id', 'name', 'role', 'validity'], ...rows]));
      }),
    );
}

async function init(rules: RulesStore, location: string, out: string): Promise<void> {
  if ((await rules.read()) !== undefined) throw new Failure(`${location} already has access rules`);
  const begin = (): Promise<string> =>
    addToken(rules, { version: 1, roles: ROLES, tokens: {} }, 'first operator', { role: 'admin' });
  if (out === '-') return void process.stdout.write(await begin());
  if (resolve(out) === resolve(location))
    throw new Failure('--out must differ from the rules file', EXIT.usage);
  if (existsSync(out)) throw new Failure(`${out} already exists: name another file with --out`);
  // Create the token file first: rules whose admin token cannot be saved would be useless.
  writeFileSync(out, '', { flag: 'wx', mode: OWNER_ONLY });
  try {
    writeFileSync(out, await begin());
  } catch (error) {
    rmSync(out);
    throw error;
  }
  process.stdout.write(`your token is in ${out}\n`);
}

function revoke(rules: RulesStore, id: string): Promise<void> {
  return change(rules, id, (rule) => {
    if (rule.revoked !== undefined) throw new Failure(`${id} was revoked on ${rule.revoked}`);
    return { ...rule, revoked: new Date().toISOString() };
  });
}

async function change(rules: RulesStore, id: string, changed: (rule: TokenRule) => TokenRule): Promise<void> {
  const { tokens, ...rest } = await read(rules);
  const rule = Object.hasOwn(tokens, id) ? tokens[id] : undefined;
  if (rule === undefined) throw new Failure(`unknown token id ${id}; see ringwatch access list`);
  await rules.write({ ...rest, tokens: { ...tokens, [id]: changed(rule) } });
}

/** @returns the new token, followed by a newline. */
async function addToken(
  rules: RulesStore,
  { tokens, ...rest }: AccessDocument,
  name: string,
  { role, days }: Pick<Flags, 'role' | 'days'>,
): Promise<string> {
  if (days !== undefined && !/^[1-9]\d{0,4}$/.test(days))
    throw new Failure(`--days must be an integer from 1 to 99999, got "${days}"`, EXIT.usage);
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const { id, secret } = parseToken(token) as TokenParts;
  const expires =
    days === undefined ? {} : { expires: new Date(Date.now() + Number(days) * DAY_MS).toISOString() };
  const rule = { name, role, hash: hashSecret(secret).toString('hex'), ...expires };
  await rules.write({ ...rest, tokens: { ...tokens, [id]: rule } });
  return `${token}\n`;
}

async function read(rules: RulesStore): Promise<AccessDocument> {
  const document = await rules.read();
  if (document === undefined)
    throw new Failure('no access rules found: create them with ringwatch access init');
  for (const warning of AccessRules.parse(JSON.stringify(document)).warnings)
    process.stderr.write(`ringwatch: warning: access rules: ${warning}\n`);
  return document;
}

async function renewSessionKeys(file: string): Promise<void> {
  const before = existsSync(file) ? readSessionKeys(decodeText(readFileSync(file), { source: file })) : [];
  await replace(file, formatSessionKeys(randomBytes(6), randomBytes(SESSION_KEY_BYTES), before));
}
