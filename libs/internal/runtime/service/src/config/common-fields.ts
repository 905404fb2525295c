/** Configuration fields that all processes share, so that parsing, defaults and help text agree. */
import { isIPv6 } from 'node:net';
import { parseHostPort, stripBrackets, toFault } from '@ringwatch/kernel';
import { z } from 'zod';
import { isNetwork } from '../client-address.ts';
import { toBindableHost } from '../listen-address.ts';

const PORT_MAX = 65_535;

/** Log levels, from least to most verbose. */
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

export function hostPortField() {
  return z.string().refine((text) => parseHostPort(text) !== undefined, 'expected host:port');
}

/** The host that a process announces. @param purpose completes "Host name or address …". */
export function advertiseField(purpose: string) {
  return z
    .string()
    .regex(/^[^\s/]+$/, 'expected a host name or address')
    .overwrite(stripBrackets)
    .optional()
    .meta({
      description: `Host name or address ${purpose}, without a port`,
      defaultText: 'the --listen address, or an address of this machine if --listen is a wildcard',
    });
}

/** Whether `text` is a DNS name or an IP address, without a port or a wildcard. */
export function isHostName(text: string): boolean {
  return /^[\w.-]{1,253}$/.test(text) || isIPv6(stripBrackets(text));
}

/** An optional, comma-separated list of URLs that use one of `schemes`, such as `redis` or `https`. */
export function urlsField(schemes: readonly string[], description: string) {
  const wanted = schemes.map((scheme) => `${scheme}://`);
  const isValid = (url: string): boolean =>
    URL.canParse(url) && wanted.some((start) => url.toLowerCase().startsWith(start));
  return z
    .string()
    .refine((text) => text.split(',').every(isValid), `expected a URL with ${wanted.join(' or ')}`)
    .optional()
    .meta({ description: `${description}; separate several addresses with commas`, fileForm: 'list' });
}

/** An optional string that `parse` validates. A fault that `parse` throws becomes the error message. */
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

/** Fields to spread into the schema of a process that has `consulUrl`. */
export function consulTokenFields() {
  return {
    consulToken: z.string().min(1).optional().describe('ACL token for Consul').meta({ secret: true }),
    consulTokenFile: z
      .string()
      .min(1)
      .optional()
      .describe('File with the Consul ACL token, reloaded when it changes; overrides --consul-token'),
    consulCaFile: z
      .string()
      .min(1)
      .optional()
      .describe("PEM file with the only CAs to trust for Consul; if unset, the system's and the cluster's"),
  };
}

/** Fields to spread into the schema of every process. */
export function commonFields(defaults: { readonly httpPort: number }) {
  return {
    listen: z
      .string()
      .min(1)
      .overwrite((listen) => toBindableHost(listen))
      .default('127.0.0.1')
      .describe('Listen address; a non-loopback address requires --access, --certificates and --https'),
    certificates: z
      .string()
      .min(1)
      .optional()
      .describe('Folder with ca.pem, certificate.pem and key.pem, for mutual TLS with the other processes'),
    https: z
      .boolean()
      .default(false)
      .describe('Serve HTTPS with the certificate, which must include the host names that clients use'),
    httpsMinVersion: z
      .enum(['TLS12', 'TLS13'])
      .default('TLS13')
      .describe('Minimum TLS version of --https; some load balancers need TLS12'),
    access: z
      .string()
      .min(1)
      .optional()
      .describe(
        'File with the access rules (tokens and roles). Brokers and gateways also accept "config", ' +
          'which reads the rules from the configuration. If unset, authentication is off',
      ),
    localAccess: z
      .boolean()
      .default(false)
      .describe(
        'With --access on loopback: a client without a token may read and send, ' +
          'and has all rights if its user is root or runs this process',
      ),
    memberTokenFile: z
      .string()
      .min(1)
      .optional()
      .describe(
        'Without --certificates: file with the token for gRPC calls to processes with --access. ' +
          'Not needed between the processes of one Linux user',
      ),
    insecure: z
      .boolean()
      .default(false)
      .describe('Allow a non-loopback address even if --access, --certificates or --https is missing'),
    httpPort: portField(defaults.httpPort, 'HTTP port'),
    allowedHosts: z
      .array(z.string().refine(isHostName, 'expected a host name without a scheme, a port or a wildcard'))
      .max(64)
      .default([])
      .describe(
        'Further names that a loopback listener accepts in the Host header, such as host.docker.internal. ' +
          'List only names whose DNS records you trust',
      ),
    trustedProxies: z
      .array(z.string().refine(isNetwork, 'expected an IP address or a network in CIDR notation'))
      .max(64)
      .default([])
      .describe(
        'Addresses or networks of reverse proxies. Their X-Forwarded-For header is trusted, ' +
          'and they are exempt from the per-address connection limit',
      ),
    logLevel: z.enum(LOG_LEVELS).default('info').describe('Least severe level that is logged'),
  };
}
