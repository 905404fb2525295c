/** `ringwatch certs`: manages a small CA and the certificates that processes use for mutual TLS. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { EXIT, Failure, plural } from '@ringwatch/operator-client';
import {
  addressesIn,
  CERTIFICATE_FILES,
  hostLimitIn,
  memberIn,
  ROLES,
  uriOf,
  type Role,
} from '@ringwatch/tls';
import type { CertificateSubject, RotationStep } from '@ringwatch/tls/authority';
import { Option, type Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import { keepForeignCertificates } from './foreign-certificates.ts';

interface Flags {
  readonly authority: string;
  readonly days?: string;
  readonly to?: string;
  readonly address?: readonly string[];
  readonly hosts?: readonly string[];
}

const authorityOption = (): Option =>
  new Option('-a, --authority <folder>', 'the CA folder, which no running process needs').default(
    'authority',
  );
const addressOption = (): Option =>
  new Option('--address <name...>', 'host names and IP addresses that HTTPS clients use');
const hostsOption = (): Option =>
  new Option('--hosts <glob...>', 'limit an agent to these hosts; * matches any text');
const daysOption = (fallback: string): Option =>
  new Option('--days <number>', `days until the certificate expires; default: ${fallback}`);

const DAY_MS = 86_400_000;

/** Loaded on demand, because the X.509 library is larger than the rest of the CLI. */
const loadCaModule = () => import('@ringwatch/tls/authority');

const ROTATION_STEPS: Readonly<Record<RotationStep, string>> = {
  'both are trusted': 'step 1 of 3, the old and new CA are both trusted',
  'the new one issues': 'step 2 of 3, the new CA issues certificates',
  'the old one is forgotten': 'step 3 of 3, the old CA is removed',
};

export function addCertificateCommands(program: Command, { print }: CommandContext): void {
  const certs = program.command('certs').description('manage the CA and the certificates of a cluster');

  certs
    .command('init <cluster>')
    .description('create a CA; keep its folder off the machines that run ringwatch')
    .addOption(authorityOption())
    .action(async (cluster: string, { authority }: Flags) => {
      const { CertificateAuthority } = await loadCaModule();
      await CertificateAuthority.create(authority, cluster);
      print({ cluster, authority }, `created the CA of the cluster ${cluster} in ${authority}\n`);
    });

  certs
    .command('issue <role> <name>')
    .description(`issue a certificate for a process; roles: ${ROLES.join(', ')}`)
    .addOption(authorityOption())
    .addOption(daysOption('until the CA expires'))
    .option('--to <folder>', 'output folder, for --certificates; default: certificates/ROLE-NAME')
    .addOption(addressOption())
    .addOption(hostsOption())
    .action(async (role: string, name: string, { authority, days, to, address = [], hosts }: Flags) => {
      if (!ROLES.includes(role as Role))
        throw new Failure(`unknown role ${role}: expected one of ${ROLES.join(', ')}`, EXIT.usage);
      const applicant = { role: role as Role, name, addresses: address, hosts };
      const target = to ?? join('certificates', `${role}-${name}`);
      await printCertificates([target], print, (folder) =>
        issue(authority, applicant, folder, parseDays(days)),
      );
    });

  certs
    .command('renew <folder...>')
    .description('renew certificates in place; running processes reload them')
    .addOption(authorityOption())
    .addOption(daysOption('its previous lifetime'))
    .addOption(addressOption())
    .action(async (folders: readonly string[], { authority, days, address }: Flags) => {
      // Validate every folder before renewing any.
      const found = folders.map((folder) => ({ folder, ...read(folder) }));
      const { cluster, expiresAtMs } = await (await loadCaModule()).CertificateAuthority.open(authority);
      const foreign = found.find((one) => one.cluster !== cluster);
      if (foreign !== undefined)
        throw new Failure(`${foreign.folder} is for the cluster ${foreign.cluster}, not ${cluster}`);
      await printCertificates(folders, print, (folder) => {
        const { applicant, lifetimeDays } = read(folder);
        // The last day covers the time until the certificate is issued.
        const endsBeforeCa = Date.now() + (lifetimeDays + 1) * DAY_MS < expiresAtMs;
        const keptDays = endsBeforeCa ? lifetimeDays : undefined;
        const subject = { ...applicant, addresses: address ?? applicant.addresses };
        return issue(authority, subject, folder, parseDays(days) ?? keptDays);
      });
    });

  certs
    .command('show <folder...>')
    .alias('list')
    .description('print the identity and expiry of certificates')
    .action((folders: readonly string[]) => printCertificates(folders, print, describe));

  certs
    .command('replace-ca')
    .description('rotate the CA key; run it three times, and renew all certificates after each run')
    .addOption(authorityOption())
    .action(async ({ authority }: Flags) => {
      const step = await (await loadCaModule()).rotateCaKey(authority);
      const isLastStep = step === 'the old one is forgotten';
      const steps = Object.keys(ROTATION_STEPS);
      print(
        { step: steps.indexOf(step) + 1, steps: steps.length },
        `${ROTATION_STEPS[step]}: renew all certificates now${isLastStep ? '' : ', then run this again'}\n`,
      );
    });
}

/** Runs `work` for each folder and prints the lines that it returns, also those that precede a failure. */
async function printCertificates(
  folders: readonly string[],
  print: CommandContext['print'],
  work: (folder: string) => Promise<string> | string,
): Promise<void> {
  const certificates: object[] = [];
  let text = '';
  try {
    for (const folder of folders) {
      text += `${await work(folder)}\n`;
      const { applicant, cluster, validTo } = read(folder);
      certificates.push({ folder, cluster, ...applicant, expires: new Date(validTo).toISOString() });
    }
  } finally {
    if (text !== '') print({ certificates }, text);
  }
}

function describe(folder: string): string {
  const { applicant, cluster, validTo } = read(folder);
  const names = [uriOf({ ...applicant, cluster }), ...applicant.addresses].join(', ');
  return `${folder}: ${names} until ${new Date(validTo).toISOString()}${limitText(applicant)}`;
}

function parseDays(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw new Failure(`--days must be an integer from 1 to 9999, got "${text}"`, EXIT.usage);
}

/** @returns a line that describes the new certificate. */
async function issue(
  folder: string,
  applicant: CertificateSubject,
  to: string,
  days: number | undefined,
): Promise<string> {
  const { CertificateAuthority, writeCertificates } = await loadCaModule();
  const authority = await CertificateAuthority.open(folder);
  const texts = await authority.issue(applicant, days);
  const copies = keepForeignCertificates(to, texts.ca);
  if (copies !== undefined)
    process.stderr.write(`warning: ${to} had the files of another CA; they are kept in ${copies}\n`);
  await writeCertificates(to, texts);
  const validity = `valid for ${plural(read(to).lifetimeDays, 'day')}${limitText(applicant)}`;
  return `issued ${to} for ${applicant.role} ${applicant.name} of ${authority.cluster}, ${validity}`;
}

function limitText({ hosts }: CertificateSubject): string {
  return hosts === undefined ? '' : `, only for the hosts ${hosts.join(', ')}`;
}

function read(folder: string) {
  const path = join(folder, CERTIFICATE_FILES.certificate);
  if (!existsSync(path)) throw new Failure(`${path} does not exist`);
  const { subjectAltName, validFrom, validTo } = parse(path);
  const member = memberIn(subjectAltName);
  if (member === undefined) throw new Failure(`${path} has no single ringwatch:// member URI`);
  const { cluster, ...named } = member;
  const applicant = { ...named, addresses: addressesIn(subjectAltName), hosts: hostLimitIn(subjectAltName) };
  const lifetimeDays = Math.max(1, Math.round((Date.parse(validTo) - Date.parse(validFrom)) / DAY_MS));
  return { applicant, cluster, validTo, lifetimeDays };
}

function parse(path: string): X509Certificate {
  try {
    return new X509Certificate(readFileSync(path));
  } catch {
    throw new Failure(`${path} is not a valid certificate`);
  }
}
