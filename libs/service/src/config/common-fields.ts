/** Fields that every process has, so that they read, default and document alike. */
import { toFault } from '@ringwatch/kernel';
import { z } from 'zod';
import { isNetwork } from '../client-address.ts';

const PORT_MAX = 65_535;

/** Log levels from quiet to loud. */
export const LOG_LEVELS = ['silent', 'error', 'warn', 'info', 'debug'] as const;

/** A TCP port; 0 picks a free one. */
export function portField(defaultPort: number, description: string) {
  return z
    .number()
    .int()
    .min(0)
    .max(PORT_MAX)
    .default(defaultPort)
    .describe(`${description}; 0 picks a free port`);
}

/** URLs with one of the given schemes, `redis` or `https`, with commas between them. Absent by default. */
export function urlsField(schemes: readonly string[], description: string) {
  const wanted = schemes.map((scheme) => `${scheme}://`);
  const isOne = (url: string): boolean =>
    URL.canParse(url) && wanted.some((start) => url.toLowerCase().startsWith(start));
  return z
    .string()
    .refine((text) => text.split(',').every(isOne), `expected an URL with ${wanted.join(' or ')}`)
    .optional()
    .describe(`${description}; several addresses with commas between them`);
}

/** A text that `parse` takes; a fault that it throws says why not. Absent by default. */
export function parsedField(parse: (text: string) => unknown, description: string) {
  return z
    .string()
    .superRefine((text, context) => {
      try {
        parse(text);
      } catch (error) {
        context.addIssue(toFault(error).detail);
      }
    })
    .optional()
    .describe(description);
}

/** A whole number of milliseconds. */
export function durationMsField(
  defaultMs: number,
  description: string,
  range: { readonly minMs?: number; readonly maxMs?: number } = {},
) {
  const { minMs = 0, maxMs = 2 ** 31 - 1 } = range;
  return z
    .number()
    .int()
    .min(minMs)
    .max(maxMs)
    .default(defaultMs)
    .describe(`${description}, in milliseconds`);
}

/** For a process that has `consulUrl`: spread these into its schema. */
export function consulTokenFields() {
  return {
    consulToken: z.string().min(1).optional().describe('ACL token for Consul').meta({ secret: true }),
    consulTokenFile: z
      .string()
      .min(1)
      .optional()
      .describe('File with the ACL token for Consul, read again when it changes; goes before --consul-token'),
  };
}

/** What every process has: spread these into its schema. */
export function commonFields(defaults: { readonly httpPort: number }) {
  return {
    listen: z
      .string()
      .min(1)
      .default('127.0.0.1')
      .describe(
        'Address that every listener binds; beyond loopback it takes --access, --certificates and --https',
      ),
    certificates: z
      .string()
      .min(1)
      .optional()
      .describe('Folder with ca.pem, certificate.pem and key.pem, for mutual TLS with the other processes'),
    https: z
      .boolean()
      .default(false)
      .describe('HTTP listeners speak TLS with the certificate, which then needs their names'),
    access: z
      .string()
      .min(1)
      .optional()
      .describe(
        'File with the tokens that clients need, and what they may do; for brokers and gateways also ' +
          'config: it is in the configuration. Without it all may do everything',
      ),
    insecure: z
      .boolean()
      .default(false)
      .describe(
        'Listen beyond loopback although something of --access, --certificates and --https is missing',
      ),
    httpPort: portField(defaults.httpPort, 'HTTP port'),
    trustedProxies: z
      .array(z.string().refine(isNetwork, 'expected an address, or a network as address/prefix'))
      .max(64)
      .default([])
      .describe(
        'Reverse proxies in front, by address or network: what they say in X-Forwarded-For is believed, ' +
          'and they hold the connections of many',
      ),
    logLevel: z.enum(LOG_LEVELS).default('info').describe('Least severe level that is logged'),
  };
}
