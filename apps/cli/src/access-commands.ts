/** `ringwatch access`: manages tokens, roles and session keys. */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  AccessRules,
  createTokenRule,
  DEFAULT_ROLES,
  formatSessionKeys,
  formatToken,
  parseToken,
  readAccess,
  readSessionKeys,
  SESSION_KEY_BYTES,
  TOKEN_BYTES,
  type AccessDocument,
  type TokenParts,
  type TokenRule,
} from '@ringwatch/access';
import { decodeText } from '@ringwatch/kernel/text';
import { EXIT, Failure, type GlobalFlags } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { withFileLock, replace, withRules, type RulesStore } from './rules-store.ts';

const OWNER_ONLY = 0o600;
const DAY_MS = 86_400_000;

interface Flags {
  readonly file: string;
  readonly role: string;
  readonly days?: string;
  readonly out: string;
}

type Print = CommandContext['print'];
/** A token's rule without its hash. */
type TokenSummary = Pick<TokenRule, 'name' | 'role' | 'expires' | 'revoked'> & { readonly id: string };
type NewToken = TokenSummary & { readonly token: string };

const fileOption = (): Option =>
  new Option('-f, --file <file>', 'the rules file given to --access, or the URL of config-sync')
    .default('access.json')
    .env('RINGWATCH_CLI_ACCESS');

export function addAccessCommands(program: Command, { print }: CommandContext): void {
  const access = program.command('access').description('manage tokens and roles');
  const onRules = (file: string, work: (rules: RulesStore) => Promise<void>): Promise<void> =>
    withRules(file, program.opts<GlobalFlags>(), work);

  access
    .command('init')
    .description(
      `create access rules with an admin token and the roles ${Object.keys(DEFAULT_ROLES).join(', ')}`,
    )
    .addOption(fileOption())
    .option(
      '--out <file>',
      'file for the admin token, readable only by you; - prints the token',
      'operator.token',
    )
    .action(({ file, out }: Flags) => onRules(file, (rules) => init(rules, file, out, print)));

  access
    .command('token <name>')
    .description('create a token and print it; it cannot be shown again')
    .addOption(fileOption())
    .requiredOption('--role <role>', 'a role that the rules define')
    .option('--days <number>', 'days until the token expires; default: never')
    .action((name: string, flags: Flags) =>
      onRules(flags.file, async (rules) => {
        const created = await addToken(rules, await read(rules), name, flags);
        print(created, `${created.token}\n`);
      }),
    );

  access
    .command('role <name> <rights...>')
    .description('create a role, or replace its rights')
    .addOption(fileOption())
    .action((name: string, rights: string[], { file }: Flags) =>
      onRules(file, (rules) => setRole(rules, name, rights, print)),
    );

  access
    .command('revoke <id|name>')
    .alias('delete')
    .description('revoke a token; it stays in the rules, marked as revoked')
    .addOption(fileOption())
    .action((id: string, { file }: Flags) =>
      onRules(file, async (rules) => print(await change(rules, id, revoke), '')),
    );

  access
    .command('sign-out <id|name>')
    .description('end all browser sessions that were started with a token')
    .addOption(fileOption())
    .action((id: string, { file }: Flags) =>
      onRules(file, async (rules) => print(await change(rules, id, signOut), '')),
    );

  access
    .command('session-keys')
    .description('rotate the session key, keeping the previous one; all gateways share the file')
    .addOption(
      new Option('-f, --file <file>', 'the file given to --session-keys').default('session-keys.json'),
    )
    .action(async ({ file }: Flags) => {
      await withFileLock(file, () => renewSessionKeys(file));
      print({ file }, '');
    });

  access
    .command('list')
    .description('list the tokens, without their secrets')
    .addOption(fileOption())
    .action(({ file }: Flags) => onRules(file, async (rules) => listTokens(await read(rules), print)));
}

function summaryOf(id: string, { name, role, expires, revoked }: TokenRule): TokenSummary {
  return {
    id,
    name,
    role,
    ...(expires !== undefined && { expires }),
    ...(revoked !== undefined && { revoked }),
  };
}

function listTokens(document: AccessDocument, print: Print): void {
  const tokens = Object.entries(document.tokens).map(([id, rule]) => summaryOf(id, rule));
  const rows = tokens.map(({ id, name, role, expires = '', revoked = '' }) => {
    return [id, name, role, revoked === '' ? expires && `until ${expires}` : `revoked ${revoked}`];
  });
  print({ tokens }, table([['id', 'name', 'role', 'validity'], ...rows]));
}

async function init(rules: RulesStore, location: string, out: string, print: Print): Promise<void> {
  if ((await rules.read()) !== undefined) throw new Failure(`${location} already has access rules`);
  const begin = (): Promise<NewToken> =>
    addToken(rules, { version: 1, roles: DEFAULT_ROLES, tokens: {} }, 'first operator', { role: 'admin' });
  if (out === '-') return begin().then((created) => print(created, `${created.token}\n`));
  if (resolve(out) === resolve(location))
    throw new Failure('--out must differ from the rules file', EXIT.usage);
  if (existsSync(out)) throw new Failure(`${out} already exists: name another file with --out`);
  // Create the token file first: rules whose admin token cannot be saved would be useless.
  writeFileSync(out, '', { flag: 'wx', mode: OWNER_ONLY });
  try {
    const { token, ...summary } = await begin();
    writeFileSync(out, `${token}\n`);
    print({ ...summary, tokenFile: out }, `your token is in ${out}\n`);
  } catch (error) {
    rmSync(out);
    throw error;
  }
}

async function setRole(rules: RulesStore, name: string, rights: string[], print: Print): Promise<void> {
  const document = await read(rules);
  const previous = Object.hasOwn(document.roles, name) ? document.roles[name] : undefined;
  const changed = { ...document, roles: { ...document.roles, [name]: rights } };
  await rules.write(readAccess(JSON.stringify(changed)));
  const before = previous === undefined ? '' : ` instead of ${previous.join(', ') || 'none'}`;
  print({ name, rights, previous }, `the role ${name} has the rights ${rights.join(', ')}${before}\n`);
}

function revoke(rule: TokenRule, id: string): TokenRule {
  if (rule.revoked !== undefined) throw new Failure(`${id} was revoked on ${rule.revoked}`);
  return { ...rule, revoked: new Date().toISOString() };
}

function signOut(rule: TokenRule): TokenRule {
  return { ...rule, generation: (rule.generation ?? 0) + 1 };
}

async function change(
  rules: RulesStore,
  given: string,
  changed: (rule: TokenRule, id: string) => TokenRule,
): Promise<TokenSummary> {
  const { tokens, ...rest } = await read(rules);
  const id = findTokenId(tokens, given);
  const rule = changed(tokens[id] as TokenRule, id);
  await rules.write({ ...rest, tokens: { ...tokens, [id]: rule } });
  return summaryOf(id, rule);
}

/** An id takes precedence over a name. A revoked token matches by name only if no other token does. */
function findTokenId(tokens: AccessDocument['tokens'], given: string): string {
  if (Object.hasOwn(tokens, given)) return given;
  const named = Object.keys(tokens).filter((id) => tokens[id]?.name === given);
  const active = named.filter((id) => tokens[id]?.revoked === undefined);
  if (active.length > 1)
    throw new Failure(`${active.length} tokens are named ${given}; use one of the ids ${active.join(', ')}`);
  const id = active[0] ?? named.at(-1);
  if (id === undefined) throw new Failure(`unknown token id or name ${given}; see ringwatch access list`);
  return id;
}

async function addToken(
  rules: RulesStore,
  { tokens, ...rest }: AccessDocument,
  name: string,
  { role, days }: Pick<Flags, 'role' | 'days'>,
): Promise<NewToken> {
  if (days !== undefined && !/^[1-9]\d{0,4}$/.test(days))
    throw new Failure(`--days must be an integer from 1 to 99999, got "${days}"`, EXIT.usage);
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const expires =
    days === undefined ? {} : { expires: new Date(Date.now() + Number(days) * DAY_MS).toISOString() };
  const { id, rule } = createTokenRule(parseToken(token) as TokenParts, { name, role, ...expires });
  await rules.write({ ...rest, tokens: { ...tokens, [id]: rule } });
  return { ...summaryOf(id, rule), token };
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
