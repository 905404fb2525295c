import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { hashOf, partsOf, tokenOf, TOKEN_BYTES, type TokenRule } from '@ringwatch/access';
import { replaceFile } from '@ringwatch/kernel/system';
import { GENEROUS_LIMITS, TAKEN_MS } from '../certified.ts';

/** The access rules of all processes, of which one token is in use. */
export class RotatedRules {
  readonly path: string;
  /** Has {@link token}, for clients that follow a file. */
  readonly tokenFile: string;
  token = '';
  /** The tokens before it. */
  readonly revoked: string[] = [];
  readonly #tokens: Record<string, TokenRule> = {};

  constructor(folder: string) {
    this.path = join(folder, 'access.json');
    this.tokenFile = join(folder, 'client.token');
  }

  /** Adds a token, gives it to the clients, and revokes the one before; waits for all to take each step. */
  async rotate(): Promise<void> {
    const before = this.token;
    const token = tokenOf(randomBytes(TOKEN_BYTES));
    const { id = '', secret = '' } = partsOf(token) ?? {};
    this.#tokens[id] = { name: 'client', role: 'client', hash: hashOf(secret).toString('hex') };
    await this.#write();
    const beforeId = partsOf(before)?.id;
    // No process runs before the first one.
    if (beforeId !== undefined) await delay(TAKEN_MS);
    this.token = token;
    await replaceFile(this.tokenFile, token);
    if (beforeId === undefined) return;
    await delay(TAKEN_MS);
    this.#tokens[beforeId] = { ...(this.#tokens[beforeId] as TokenRule), revoked: new Date().toISOString() };
    this.revoked.push(before);
    await this.#write();
    await delay(TAKEN_MS);
  }

  #write(): Promise<void> {
    const roles = { client: ['report', 'read', 'configure'] };
    const limits = { client: GENEROUS_LIMITS };
    return replaceFile(this.path, JSON.stringify({ version: 1, roles, tokens: this.#tokens, limits }));
  }
}
