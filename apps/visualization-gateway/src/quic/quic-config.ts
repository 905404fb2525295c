import { z } from 'zod';

const isBareOrigin = (url: string): boolean =>
  URL.canParse(url) && new URL(url).href === `${new URL(url).origin}/`;

export const quicConfig = z.object({
  quicPort: z.number().int().min(0).max(65_535).optional().meta({
    description: 'UDP port for live updates over QUIC (WebTransport); 0 picks a free port',
    defaultText: 'QUIC is off',
  }),
  quicOnDemand: z
    .boolean()
    .default(false)
    .describe('Start the QUIC process for the first viewer, and stop it five minutes after the last'),
  quicUrl: z
    .url({ protocol: /^https$/ })
    .refine(isBareOrigin, 'expected https://host:port, without credentials, path or query')
    .optional()
    .meta({
      description:
        'Address at which clients reach --quic-port, https://host:port; set it behind NAT or a proxy',
      defaultText: 'the host name of the request, and --quic-port',
    }),
});

export type QuicConfig = z.output<typeof quicConfig>;
