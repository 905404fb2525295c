import { hostname } from 'node:os';
import { checkHostId, checkLabels, DEFAULT_LIMITS } from '@ringwatch/metrics';
import { commonFields, consulTokenFields, durationMsField, urlsField } from '@ringwatch/service';
import { z } from 'zod';

const MIB = 1024 * 1024;
const address = z.string().regex(/^[^\s:]+:\d{1,5}$|^\[[0-9a-f:]+\]:\d{1,5}$/i, 'expected host:port');
const labelPair = z.string().superRefine((pair, { addIssue }) => {
  const [name, value] = partsOf(pair);
  if (name === '' || value === '') addIssue('expected name=value');
  const fault = checkLabels({ [name]: value }, DEFAULT_LIMITS);
  if (fault !== undefined) addIssue(fault.detail);
});

/** The agent's configuration. */
export const agentConfig = z.object({
  ...commonFields({ httpPort: 7401 }),
  brokers: z.array(address).min(1).max(64).optional().meta({
    description: 'gRPC addresses of the brokers, host:port',
    defaultText: 'those that Consul names, else 127.0.0.1:7102',
  }),
  tokenFile: z
    .string()
    .min(1)
    .optional()
    .describe('File with a token that brokers ask for, in the place of --certificates'),
  authority: z.string().min(1).optional().meta({
    description: 'With --token-file: who the certificates of brokers are of, the ca.pem of their authority',
    defaultText: 'those that the system knows',
  }),
  consulUrl: urlsField(
    ['http', 'https'],
    'Consul, or a config-sync with the embedded one, where brokers are found',
  ),
  ...consulTokenFields(),
  hostId: z
    .string()
    .refine((id) => checkHostId(id, DEFAULT_LIMITS) === undefined, 'not a valid host id')
    .default(() => hostname())
    .meta({ description: 'Name under which this machine reports', defaultText: 'the host name' }),
  label: z
    .array(labelPair)
    .max(DEFAULT_LIMITS.labelsPerReportMax - 2)
    .refine(
      (pairs) => new Set(pairs.map((pair) => partsOf(pair)[0])).size === pairs.length,
      'a name is given twice',
    )
    .default([])
    .describe('Label of this machine, name=value'),
  interface: z
    .array(z.string().min(1).max(64))
    .max(64)
    .default([])
    .describe(
      'Network interface to report though no device is behind it, by name; wg* means all that begin so',
    ),
  networkFilesystems: z
    .boolean()
    .default(false)
    .describe('Measure the space of file systems that other machines serve (nfs, cifs, ceph, fuse), too'),
  intervalMs: durationMsField(1_000, 'How often to measure', { minMs: 100, maxMs: 3_600_000 }),
  demo: z
    .number()
    .int()
    .min(0)
    .max(10_000)
    .default(0)
    .describe('Made-up hosts to report besides this machine'),
  dataDir: z.string().min(1).default('.ringwatch/agent').describe('Folder of the buffer'),
  bufferBytesMax: z
    .number()
    .int()
    .min(MIB)
    .default(64 * MIB)
    .describe('Bytes of reports kept on disk while no broker takes them; the oldest are dropped'),
  bufferAgeMaxMs: durationMsField(DEFAULT_LIMITS.pastMaxMs, 'Age at which a buffered report is dropped', {
    minMs: 1_000,
  }),
});

export type AgentConfig = z.output<typeof agentConfig>;

/** `['rack=r7']` as `{ rack: 'r7' }`, beside what the machine says of itself. */
export function labelsOf(
  pairs: readonly string[],
  own: Readonly<Record<string, string>>,
): Record<string, string> {
  return { ...own, ...Object.fromEntries(pairs.map(partsOf)) };
}

/** Name and value of `name=value`; the value may hold further equals signs. */
function partsOf(pair: string): [name: string, value: string] {
  const cut = pair.indexOf('=');
  return cut < 0 ? ['', ''] : [pair.slice(0, cut), pair.slice(cut + 1)];
}
