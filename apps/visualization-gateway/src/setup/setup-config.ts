import { formerListenFields, parsedField } from '@ringwatch/service';
import { z } from 'zod';

const launchSchema = z.object({
  /** The HTTP URLs of the brokers, as senders reach them. */
  ingestUrls: z.array(z.string()),
  targetsFile: z.string(),
  receiversFile: z.string(),
  join: z
    .object({
      url: z.string(),
      brokers: z.array(z.string()),
      accessFile: z.string(),
      authorityFile: z.string(),
      packageFile: z.string(),
      runtimeFile: z.string().optional(),
    })
    .optional(),
});

export type Launch = z.output<typeof launchSchema>;

export function parseLaunch(text: string): Launch {
  return launchSchema.parse(JSON.parse(text));
}

export const setupConfig = z.object({
  launch: parsedField(
    parseLaunch,
    'Set by ringwatch start: its files and addresses, for joins and the Add page',
  ),
  ...formerListenFields(),
});
