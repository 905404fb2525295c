import { join } from 'node:path';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { systemClock } from '@ringwatch/kernel/system';
import { CERTIFICATE_FILES, Certificates } from '@ringwatch/tls';
import { channelCredentials, tokenCredentials as credentialsWithToken } from '@ringwatch/tls/grpc';

/**
 * The environment variable with the certificate directory that a test's programs use to connect to brokers.
 */
export const CLIENT_CERTIFICATES = 'RINGWATCH_TEST_CERTIFICATES';
/** The environment variable with the token file that some programs use instead of a certificate. */
export const CLIENT_TOKEN_FILE = 'RINGWATCH_TEST_TOKEN_FILE';

/** Unencrypted, unless the test has given its programs a certificate. */
export function clientCredentials(): ChannelCredentials {
  const folder = process.env[CLIENT_CERTIFICATES];
  return channelCredentials(
    folder === undefined ? undefined : Certificates.open(folder, { clock: systemClock }),
  );
}

/** Credentials with a token and no certificate, or undefined if the test has not provided a token. */
export function tokenCredentials(): ChannelCredentials | undefined {
  const [folder, tokenFile] = [process.env[CLIENT_CERTIFICATES], process.env[CLIENT_TOKEN_FILE]];
  if (folder === undefined || tokenFile === undefined) return undefined;
  return credentialsWithToken({
    tokenFile,
    authority: join(folder, CERTIFICATE_FILES.ca),
    clock: systemClock,
  });
}
