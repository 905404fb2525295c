/** The responses of the live transport routes. */
import { z } from 'zod';

export const capabilitiesResponse = z.object({
  transports: z.array(
    z.object({
      name: z.enum(['websocket', 'webtransport']),
      available: z.boolean(),
      reason: z.string().optional().describe('Why the transport is unavailable'),
    }),
  ),
});

export const ticketResponse = z.object({
  url: z.string().describe('The WebTransport URL; append ?ticket=TICKET'),
  certificateHashes: z
    .array(z.object({ algorithm: z.literal('sha-256'), value: z.string().describe('Base64') }))
    .describe('Pass these, decoded, as serverCertificateHashes'),
  ticket: z.string().describe('Opens one session'),
  expiresAtMs: z.number(),
});
