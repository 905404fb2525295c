/** The token of `ringwatch start` without `--listen`. This entry point loads none of the CA's libraries. */
import { OutputFolder } from '../output-folder.ts';
import { ACCESS_FILE, ensureTokens, tokenFileOf, type TokenRequest } from './tokens.ts';

export const OPERATOR_TOKEN: TokenRequest = { name: 'operator', role: 'admin' };

export interface OwnerToken {
  readonly accessFile: string;
  readonly tokenFile: string;
  /** Not empty if the rules refuse the token. */
  readonly warnings: readonly string[];
}

/** Creates the access rules and the operator's token, unless they exist. `--listen` uses the same files. */
export async function ensureOwnerToken(data: string): Promise<OwnerToken> {
  const folder = new OutputFolder(data, () => undefined);
  folder.createFolder('secrets');
  return {
    accessFile: folder.resolve(ACCESS_FILE),
    tokenFile: folder.resolve(tokenFileOf(OPERATOR_TOKEN.name)),
    warnings: await ensureTokens(folder, [OPERATOR_TOKEN]),
  };
}
