import { JOIN_LIFETIME_MS } from '@ringwatch/enrolment';
import { z } from 'zod';

export const setupResponse = z.object({
  launcher: z
    .object({
      ingestUrls: z.array(z.string()).describe('The HTTP URLs of the brokers, as senders reach them'),
      targetsFile: z.string(),
      receiversFile: z.string(),
      isReceiversFileBlank: z.boolean().describe('The file is missing, or has only comments'),
      accessFile: z.string().nullable().describe('null if authentication is off'),
      authorityFile: z.string().nullable().describe("The CA's certificate; null without TLS"),
      acceptsJoins: z.boolean(),
    })
    .nullable()
    .describe('null unless ringwatch start runs this gateway'),
  receivers: z.array(z.string()).describe('The names of the receivers that this gateway has loaded'),
  receiverProblems: z.array(z.string()).describe('Why a file of receivers is not applied'),
});

export const packageQuery = z.object({
  id: z.string().max(64).optional().describe('The id of the package, as in a join command'),
});

export const enrolBody = z.strictObject({
  hostId: z.string().max(1_024),
  tokenId: z.string().regex(/^[0-9a-f]{12}$/),
  hash: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .describe("SHA-256 of the secret of the host's token"),
});
export const grantResponse = z.object({ hostId: z.string(), brokers: z.array(z.string()) });

const { min, max } = JOIN_LIFETIME_MS;
export const inviteBody = z.strictObject({
  lifetimeMs: z.number().int().min(min).max(max).optional().describe('Default: 24 hours'),
});
export const inviteResponse = z.object({
  id: z.string(),
  token: z.string(),
  expires: z.string().describe('ISO 8601'),
  command: z.string().describe('A shell command that joins a machine; it contains the token'),
});

export const listResponse = z.object({
  tokens: z.array(
    z.object({
      id: z.string(),
      expires: z.string().nullable(),
      state: z.enum(['active', 'expired', 'revoked']),
    }),
  ),
  hosts: z.array(z.object({ hostId: z.string(), state: z.enum(['active', 'revoked', 'released']) })),
});

export const idPath = z.object({ id: z.string().min(1).max(1_024) });
