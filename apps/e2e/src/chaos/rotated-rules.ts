import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { hashSecret, parseToken, formatToken, TOKEN_BYTES, type TokenRule } from '@ringwatch/access';
import { replaceFile } from '@ringwatch/kernel/system';
import { GENEROUS_LIMITS, TAKEN_MS } from '../certified.ts';

/** The access rules of all processes, with one active token. */
export class RotatedRules {
  readonly path: string;
  /** Contains {@link token}, for clients that reload a token file. */
  readonly tokenFile: string;
  token = '';
  /** The previous tokens. */
  readonly revoked: string[] = [];
  readonly #tokens: Record<string, TokenRule> = {};

  constructor(folder: string) {
    this.path = join(folder, 'access.json');
    this.tokenFile = join(folder, 'client.token');
  }

  /**
   * Adds a token, gives it to the clients and revokes the previous one. Waits for each step to take effect.
   */
  async rotate(): Promise<void> {
    const before = this.token;
    const token = formatToken(randomBytes(TOKEN_BYTES));
    const { id = '', secret = '' } = parseToken(token) ?? {};
    this.#tokens[id] = { name: 'client', role: 'client', hash: hashSecret(secret).toString('hex') };
    await this.#write();
    const beforeId = parseToken(before)?.id;
    // No process is running yet when the first token is created.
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
