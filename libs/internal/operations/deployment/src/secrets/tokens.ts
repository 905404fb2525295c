/**
 * The access rules, and the tokens that the deployment itself needs.
 *
 * 1. Rules are only added. The operator's tokens and roles stay, and so do changes to the generated roles.
 * 2. A new token is saved as `FILE.pending`, then added to the rules, and then renamed. An interrupted run is
 *    therefore completed, but a token that the operator has removed from the rules does not return.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import {
  createTokenRule,
  DEFAULT_ROLES,
  formatToken,
  parseToken,
  readAccess,
  TOKEN_BYTES,
  type AccessDocument,
  type TokenParts,
} from '@ringwatch/access';
import { ALL_FAMILIES } from '@ringwatch/config-store';
import { Fault, toFault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { acquireFileLock, systemClock } from '@ringwatch/kernel/system';
import type { OutputFolder } from '../output-folder.ts';

export const ACCESS_FILE = 'secrets/access.json';
const TOKENS = 'secrets/tokens';

const ROLES = {
  admin: DEFAULT_ROLES['admin'] as readonly string[],
  // The gateway checks the viewer's own rights before it uses this role.
  'ringwatch-gateway': [
    'read',
    'configure:alert-rules',
    ...ALL_FAMILIES.filter((one) => one !== 'access').map((one) => `configure:${one}:read`),
  ],
  'ringwatch-backup': ['read', 'configure', 'operate'],
};

export interface TokenRequest {
  /** The name of the token's file, and of its rule. */
  readonly name: string;
  readonly role: keyof typeof ROLES;
}

export function tokenFileOf(name: string): string {
  return `${TOKENS}/${name}.token`;
}

/** Creates the missing tokens. @returns a warning for each existing token that the rules refuse. */
export async function ensureTokens(
  folder: OutputFolder,
  requests: readonly TokenRequest[],
): Promise<string[]> {
  // `ringwatch access` takes the same lock.
  const unlock = acquireFileLock(folder.resolve(`${ACCESS_FILE}.lock`));
  try {
    for (const request of requests)
      if (!folder.has(tokenFileOf(request.name))) await addToken(folder, request);
    const rules = readRules(folder);
    const refused = requests
      .map(({ name }) => tokenFileOf(name))
      .filter((path) => !isValid(folder.read(path), rules));
    return refused.map(
      (path) =>
        `the access rules refuse ${folder.resolve(path)}; delete it, and run this again for a new token`,
    );
  } finally {
    unlock();
  }
}

async function addToken(folder: OutputFolder, { name, role }: TokenRequest): Promise<void> {
  const rules = readRules(folder);
  const pending = `${tokenFileOf(name)}.pending`;
  const token = await folder.ensureSecret(pending, () => `${formatToken(randomBytes(TOKEN_BYTES))}\n`);
  const { id, rule } = createTokenRule(parseToken(token.trim()) as TokenParts, { name, role });
  const roles = { ...rules.roles, [role]: rules.roles[role] ?? ROLES[role] };
  const tokens = { ...rules.tokens, [id]: rules.tokens[id] ?? rule };
  await folder.writeSecret(ACCESS_FILE, `${JSON.stringify({ ...rules, roles, tokens }, undefined, 2)}\n`);
  folder.rename(pending, tokenFileOf(name));
}

function readRules(folder: OutputFolder): AccessDocument {
  const path = folder.resolve(ACCESS_FILE);
  if (!folder.has(ACCESS_FILE)) {
    if (!folder.list(TOKENS).some((file) => file.endsWith('.token')))
      return { version: 1, roles: DEFAULT_ROLES, tokens: {} };
    const remedy = 'restore it from a backup, or from /etc/ringwatch/broker on a machine';
    throw new Fault('failed_precondition', `cannot read the access rules: ${path} is missing; ${remedy}`);
  }
  try {
    return readAccess(decodeText(readFileSync(path), { source: path }));
  } catch (error) {
    throw new Fault('invalid_argument', `${path}: ${toFault(error).detail}`, { cause: error });
  }
}

function isValid(token: string, { tokens }: AccessDocument): boolean {
  const rule = tokens[parseToken(token.trim())?.id ?? ''];
  if (rule === undefined || rule.revoked !== undefined) return false;
  return rule.expires === undefined || Date.parse(rule.expires) > systemClock.nowMs();
}
