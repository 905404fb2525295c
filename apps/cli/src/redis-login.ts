/** Lets the commands that open Redis log in with the credentials that a storage cluster names. */
import { toFault } from '@ringwatch/kernel';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { Option } from 'commander';

export const credentialsDirOption = (): Option =>
  new Option('--credentials-dir <dir>', 'the directory of the credentials files').env(
    'RINGWATCH_CREDENTIALS_DIR',
  );

/** Returns `url` with the login of the credentials `name`, or unchanged without a name. */
export async function loginUrl(url: string, directory?: string, name?: string): Promise<string> {
  if (name === undefined) return url;
  const { withCredentials } = await import('@ringwatch/redis-client');
  try {
    return withCredentials(url, directory, name);
  } catch (error) {
    throw new Failure(toFault(error).detail, EXIT.usage);
  }
}
