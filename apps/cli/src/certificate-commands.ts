/** `ringwatch certs`: a small authority, and certificates by which processes know each other. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { addressesIn, CERTIFICATE_FILES, memberIn, ROLES, uriOf, type Role } from '@ringwatch/tls';
import type { Applicant } from '@ringwatch/tls/authority';
import { Option, type Command } from 'commander';
import { EXIT, Failure } from './broker-api.ts';

interface Flags {
  readonly authority: string;
  readonly days?: string;
  readonly to?: string;
  readonly address?: readonly string[];
}

const authorityOption = (): Option =>
  new Option('-a, --authority <folder>', 'where the authority is; no process reads it').default('authority');
const addressOption = (): Option =>
  new Option('--address <name...>', 'host names and IP addresses by which clients of --https reach it');
const daysOption = (): Option => new Option('--days <number>', 'how long it is valid; default: 90');

/** Read when it is needed: it is larger than all the rest. */
const authorities = () => import('@ringwatch/tls/authority');

export function addCertificateCommands(program: Command): void {
  const certs = program.command('certs').description('certificates of the processes of a cluster');

  certs
    .command('init <cluster>')
    .description('makes an authority; keep its folder where no process runs')
    .addOption(authorityOption())
    .action(async (cluster: string, { authority }: Flags) => {
      const { Authority } = await authorities();
      await Authority.found(authority, cluster);
      say(`${authority} has the authority of the cluster ${cluster}`);
    });

  certs
    .command('issue <role> <name>')
    .description(`makes the certificate of a process; roles: ${ROLES.join(', ')}`)
    .addOption(authorityOption())
    .addOption(daysOption())
    .option('--to <folder>', 'for --certificates of the process; default: certificates/ROLE-NAME')
    .addOption(addressOption())
    .action(async (role: string, name: string, { authority, days, to, address = [] }: Flags) => {
      if (!ROLES.includes(role as Role))
        throw new Failure(`no role ${role}: ${ROLES.join(', ')}`, EXIT.usage);
      const applicant = { role: role as Role, name, addresses: address };
      await issue(authority, applicant, to ?? join('certificates', `${role}-${name}`), days);
    });

  certs
    .command('renew <folder...>')
    .description('makes new certificates for the same processes, which take them while they run')
    .addOption(authorityOption())
    .addOption(daysOption())
    .addOption(addressOption())
    .action(async (folders: readonly string[], { authority, days, address }: Flags) => {
      // All are looked at before one is renewed.
      const found = folders.map((folder) => ({ folder, ...read(folder) }));
      const { cluster } = await (await authorities()).Authority.open(authority);
      const stranger = found.find((one) => one.cluster !== cluster);
      if (stranger !== undefined)
        throw new Failure(`${stranger.folder} is of ${stranger.cluster}, and the authority of ${cluster}`);
      for (const { folder, applicant } of found)
        await issue(authority, { ...applicant, addresses: address ?? applicant.addresses }, folder, days);
    });

  certs
    .command('show <folder...>')
    .description('whom certificates name, and until when')
    .action((folders: readonly string[]) => {
      for (const folder of folders) {
        const { applicant, cluster, validTo } = read(folder);
        const names = [uriOf({ ...applicant, cluster }), ...applicant.addresses].join(', ');
        say(`${folder}: ${names} until ${new Date(validTo).toISOString()}`);
      }
    });

  certs
    .command('replace-ca')
    .description('gives the authority a new key, in three steps: run it, renew all certificates, and so on')
    .addOption(authorityOption())
    .action(async ({ authority }: Flags) => {
      const step = await (await authorities()).rotateCaKey(authority);
      const isOver = step === 'the old one is forgotten';
      say(`${step}: renew all certificates now${isOver ? '' : ', then run this again'}`);
    });
}

async function issue(folder: string, applicant: Applicant, to: string, days = '90'): Promise<void> {
  if (!/^[1-9]\d{0,3}$/.test(days)) throw new Failure(`--days ${days} is no number of days`, EXIT.usage);
  const { Authority, writeCertificates } = await authorities();
  const authority = await Authority.open(folder);
  await writeCertificates(to, await authority.issue(applicant, Number(days)));
  say(`${to} is for ${applicant.role} ${applicant.name} of ${authority.cluster}, for ${days} days`);
}

function read(folder: string) {
  const path = join(folder, CERTIFICATE_FILES.certificate);
  if (!existsSync(path)) throw new Failure(`no ${path}`);
  const { subjectAltName, validTo } = parse(path);
  const member = memberIn(subjectAltName);
  if (member === undefined) throw new Failure(`${path} names no member of a cluster`);
  const { cluster, ...named } = member;
  return { applicant: { ...named, addresses: addressesIn(subjectAltName) }, cluster, validTo };
}

function parse(path: string): X509Certificate {
  try {
    return new X509Certificate(readFileSync(path));
  } catch {
    throw new Failure(`${path} is no certificate`);
  }
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
