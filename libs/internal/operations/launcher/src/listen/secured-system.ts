/**
 * The certificates, tokens and join files of `start --listen`. The launcher loads this module only for that
 * flag, because the CA's libraries would stay in its memory.
 */
import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { dirname, join } from 'node:path';
import { LocalSecrets } from '@ringwatch/deployment/local';
import {
  Enrolment,
  packAgent,
  storePackage,
  type JoinInvitation,
  type JoinSettings,
} from '@ringwatch/enrolment';
import { isWildcard, silentLogger, toFault } from '@ringwatch/kernel';
import { reachableAddress, replaceFile, systemClock } from '@ringwatch/kernel/system';
import type { Role } from '@ringwatch/tls';
import type { CertificateSubject } from '@ringwatch/tls/authority';
import type { App } from '../processes/app-bundles.ts';
import type { Endpoints } from '../endpoints.ts';
import type { LocalCredentials } from '../local-json.ts';
import { brokerNames } from '../ports.ts';
import type { ListenOption } from './listen-option.ts';

const RENEWAL_CHECK_MS = 30_000;
const OPERATOR = { role: 'operator', name: 'operator' } as const;
const ROLES: Readonly<Record<string, Role>> = { 'visualization-gateway': 'gateway' };

export interface SecuredOptions {
  readonly data: string;
  readonly brokers: number;
  readonly listen: ListenOption;
  readonly endpoints: Endpoints;
}

export class SecuredSystem {
  readonly secrets: LocalSecrets;
  readonly join: JoinSettings;
  /** The file with the latest join command. */
  readonly commandFile: string;
  readonly #options: SecuredOptions;
  /** By the name of the process. */
  readonly #subjects: ReadonlyMap<string, CertificateSubject>;

  constructor(options: SecuredOptions) {
    const { data, brokers, listen, endpoints } = options;
    this.#options = options;
    this.secrets = new LocalSecrets(data);
    this.commandFile = join(data, 'secrets', 'join-command.sh');
    this.join = {
      url: endpoints.publicUrl('gateway'),
      brokers: brokerNames(brokers).map((name) => endpoints.publicAddress(`${name}Grpc`)),
      accessFile: this.secrets.accessFile,
      authorityFile: this.secrets.authorityFile,
      packageFile: join(data, 'agent.tgz'),
      runtimeFile: process.execPath,
    };
    const addresses = listCertifiedAddresses(listen);
    this.#subjects = new Map<string, CertificateSubject>([
      ...brokerNames(brokers).map(
        (name) => [name, { role: 'broker', name: readCertifiedName(data, name), addresses }] as const,
      ),
      ...['config-sync', 'visualization-gateway'].map(
        (name) => [name, { role: ROLES[name] ?? 'config-sync', name, addresses }] as const,
      ),
      ['agent', { role: 'agent', name: 'agent' }],
      [OPERATOR.name, OPERATOR],
    ]);
  }

  /** Creates the missing files. @returns the warnings. */
  async prepare(agentMain: string): Promise<string[]> {
    const warnings = await this.secrets.ensureTokens();
    warnings.push(...(await this.secrets.ensureCertificates([...this.#subjects.values()])));
    storePackage(this.join.packageFile, await packAgent(dirname(agentMain)));
    return warnings;
  }

  /** The processes load a renewed certificate by themselves. */
  keepRenewing(): void {
    let reported: string | undefined;
    const renew = async (): Promise<void> => {
      try {
        const warnings = await this.secrets.ensureCertificates([...this.#subjects.values()]);
        for (const warning of warnings) console.error(`ringwatch: warning: ${warning}`);
      } catch (error) {
        const { detail } = toFault(error);
        if (detail !== reported) console.error(`ringwatch: cannot renew the certificates: ${detail}`);
        reported = detail;
      }
    };
    const schedule = (): void => void setTimeout(() => void renew().then(schedule), RENEWAL_CHECK_MS).unref();
    schedule();
  }

  /** The flags that secure a process. */
  flagsOf(app: App, name: string): string[] {
    const { listen } = this.#options;
    const certificates = ['--certificates', this.#folderOf(name)];
    const server = [...certificates, '--https', '--access', this.secrets.accessFile];
    const exposed = [...server, '--listen', listen.address];
    switch (app) {
      case 'broker':
        return [...exposed, '--peer-listen', '127.0.0.1', '--prefer-process-name', ...advertiseFlags(listen)];
      case 'visualization-gateway':
        return [...exposed, '--config-sync-token-file', this.secrets.gatewayTokenFile];
      case 'config-sync':
        return server;
      case 'agent':
      case 'single':
        return certificates;
    }
  }

  /** The values of the CLI's flags with these names. */
  get operatorFlags(): { readonly certificates: string; readonly tokenFile: string } {
    return { certificates: this.#folderOf(OPERATOR.name), tokenFile: this.secrets.operatorTokenFile };
  }

  readCredentials(): LocalCredentials {
    const { authorityFile, operatorTokenFile } = this.secrets;
    return { ca: readFileSync(authorityFile, 'utf8'), token: readFileSync(operatorTokenFile, 'utf8').trim() };
  }

  /** Saves a current join command. It keeps the token of the previous start while that stays valid. */
  async invite(): Promise<JoinInvitation> {
    const enrolment = new Enrolment({ ...this.join, clock: systemClock, logger: silentLogger });
    const saved = existsSync(this.commandFile) ? readFileSync(this.commandFile, 'utf8') : '';
    const invitation = await enrolment.renewInvitation(saved);
    await replaceFile(this.commandFile, `${invitation.command} "$@"\n`);
    return invitation;
  }

  #folderOf(name: string): string {
    return this.secrets.certificateFolderOf(this.#subjects.get(name) as CertificateSubject);
  }
}

/** A broker's certificate must have the name in its id: `NAME.RANDOM`, or the whole id without a dot. */
function readCertifiedName(data: string, broker: string): string {
  try {
    const text = readFileSync(join(data, broker, 'cluster.json'), 'utf8');
    return (JSON.parse(text) as { readonly brokerId: string }).brokerId.replace(/\.[^.]*$/, '');
  } catch {
    // A new broker takes the name of its certificate, and a broker reports its own corrupt file.
    return broker;
  }
}

/** Temporary IPv6 addresses are left out, because each new certificate makes browsers warn again. */
function listCertifiedAddresses({ address, publicHost }: ListenOption): string[] {
  const own = isWildcard(address) ? listOwnAddresses().filter((one) => isIP(one) === 4) : [];
  const machine = /^[a-z][a-z0-9.-]*$/i.test(hostname()) ? [hostname().toLowerCase()] : [];
  return [...new Set([publicHost, reachableAddress(address), ...own, ...machine, 'localhost', '127.0.0.1'])];
}

/** Brokers call each other at the advertised address, so it must not be that of a NAT. */
function advertiseFlags({ publicHost }: ListenOption): string[] {
  return listOwnAddresses().includes(publicHost) ? ['--advertise', publicHost] : [];
}

function listOwnAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((entries = []) => entries.map(({ address }) => address));
}
