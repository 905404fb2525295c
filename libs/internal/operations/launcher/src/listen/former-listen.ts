/** Tells the apps of a start without `--listen` where the machines that have joined earlier are listed. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/internal/text';
import { readListenRecord } from './listen-record.ts';
import type { StartOptions } from '../start-options.ts';

/** Returns the value of `--former-listen` for the brokers and the gateway, if the folder has had the flag. */
export function describeFormerListen(
  { data, listen }: StartOptions,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const accessFile = join(data, 'secrets', 'access.json');
  // With these variables, the operator may admit the same agents by hand.
  const isOpenedByHand = Boolean(env['RINGWATCH_LISTEN'] && env['RINGWATCH_ACCESS']);
  if (listen !== undefined || isOpenedByHand || !existsSync(accessFile)) return undefined;
  const { address = 'ADDRESS', publicHost = address } = readListenRecord(data) ?? {};
  const advertise = publicHost === address ? '' : ` --advertise ${quoteShell(publicHost)}`;
  return JSON.stringify({ accessFile, flags: `--listen ${quoteShell(address)}${advertise}` });
}
