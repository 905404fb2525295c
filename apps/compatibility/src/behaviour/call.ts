/** Declares calls over HTTP, gRPC and the command line, and makes them without ringwatch's own clients. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { Client, credentials, status, type ServiceDefinition, type StatusObject } from '@grpc/grpc-js';
import { loadSync, type PackageDefinition } from '@grpc/proto-loader';
import { BASE_ENV, bundleOf, type App } from '../programs.ts';
import { PROTO_FOLDER } from '../protobuf.ts';
import { toRelativeTimes } from './base-time.ts';
import type { Outcome, Precision } from './outcome.ts';
import { formatToken, type Role, type System } from './system.ts';

export interface CallOptions {
  /** Distinguishes calls of one route or command. */
  readonly note?: string;
  /** Default: `values`. */
  readonly precision?: Precision;
  /** The call is repeated until the JSON of its outcome matches, because it awaits a background task. */
  readonly until?: RegExp;
  /** The recorded releases that lack the route or command. */
  readonly absentIn?: readonly string[];
}

export interface Call extends CallOptions {
  readonly name: string;
  run(system: System): Promise<Outcome>;
}

export interface HttpOptions extends CallOptions {
  /** Default: `admin`. */
  readonly role?: Role | 'anonymous';
  readonly headers?: Readonly<Record<string, string>>;
  /** Anything but text and bytes is sent as JSON. */
  readonly body?: unknown;
}

export interface CommandOptions extends CallOptions {
  /** Files to write first, by their relative paths. */
  readonly files?: Readonly<Record<string, string>>;
}

export const TYPES = { precision: 'types' } as const;
export const STATUS = { precision: 'status' } as const;
export const SINCE_0_2 = { absentIn: ['0eb16cb'] } as const;

const CALL_TIMEOUT_MS = 60_000;
const RECORDED_HEADERS = ['content-type', 'etag', 'retry-after', 'www-authenticate'];
const definitionsByFolder = new Map<string, PackageDefinition>();

/** @param route a method and a path, such as `GET /readyz`. */
export function httpCall(app: App, route: string, options: HttpOptions = {}): Call {
  const [method, path] = route.split(/ (.*)/) as [string, string];
  const { role = 'admin', body } = options;
  const headers = {
    ...(role !== 'anonymous' && { authorization: `Bearer ${formatToken(role)}` }),
    ...(body !== undefined && { 'content-type': 'application/json' }),
    ...options.headers,
  };
  const isEncoded = typeof body === 'string' || Buffer.isBuffer(body);
  const request = { method, headers, body: isEncoded ? body : JSON.stringify(body) } as RequestInit;
  const subject = role === 'admin' ? `${app} ${route}` : `${app} ${route} as ${role}`;
  return declareCall(subject, options, async (system) => {
    const { http } = await system.open(app);
    const response = await fetch(http + path, { ...request, signal: AbortSignal.timeout(CALL_TIMEOUT_MS) });
    const recorded = [...response.headers].filter(([name]) => RECORDED_HEADERS.includes(name));
    const text = await response.text();
    return { status: response.status, headers: Object.fromEntries(recorded), body: parseOutput(text) };
  });
}

/** The body of the outcome lists the response's messages. @param rpc such as `MonitorService/GetHost`. */
export function grpcCall(app: App, rpc: string, request: object, options: CallOptions = {}): Call {
  return declareCall(`${app} ${rpc}`, options, async (system) => {
    const { path, requestSerialize, responseDeserialize } = loadMethod(system.checkout, rpc);
    const { grpc } = await system.open(app);
    const client = new Client(grpc as string, credentials.createInsecure());
    const deadline = Date.now() + CALL_TIMEOUT_MS;
    // On the wire, every kind of rpc is a bidirectional stream.
    const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, { deadline });
    const body: unknown[] = [];
    stream.on('data', (message) => body.push(message));
    stream.on('error', () => undefined); // The status has the same information.
    stream.end(request);
    const { code, metadata } = await new Promise<StatusObject>((resolve) => stream.on('status', resolve));
    if (code === status.OK && !stream.readableEnded) await once(stream, 'end');
    client.close();
    const [reason] = metadata.get('ringwatch-reason');
    return { status: status[code], headers: { 'ringwatch-reason': reason }, body };
  });
}

/** @param line the arguments, separated by spaces. */
export function commandCall(line: string, options: CommandOptions = {}): Call {
  return declareCall(`ringwatch ${line}`, options, async (system) => {
    for (const [name, text] of Object.entries(options.files ?? {})) {
      const path = join(system.folder, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    const broker = await system.open('broker');
    const gateway = await system.open('visualization-gateway');
    const child = spawn(process.execPath, [bundleOf(system.checkout, 'cli'), ...line.split(' ')], {
      cwd: system.folder,
      env: {
        ...BASE_ENV,
        RINGWATCH_BROKER: broker.http,
        RINGWATCH_GATEWAY: gateway.http,
        RINGWATCH_TOKEN_FILE: 'admin.token',
      },
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: CALL_TIMEOUT_MS,
    });
    const [output] = await Promise.all([readText(child.stdout), once(child, 'exit')]);
    return { status: child.exitCode ?? 'killed', body: parseOutput(output) };
  });
}

function declareCall(subject: string, options: CallOptions, run: Call['run']): Call {
  const name = options.note === undefined ? subject : `${subject} (${options.note})`;
  return { ...options, name: toRelativeTimes(name), run };
}

function loadMethod(checkout: string, rpc: string): ServiceDefinition[string] {
  const [service, name = ''] = rpc.split('/');
  const folder = join(checkout, PROTO_FOLDER);
  const definitions = definitionsByFolder.get(folder) ?? loadDefinitions(folder);
  definitionsByFolder.set(folder, definitions);
  const method = (definitions[`ringwatch.v1.${service}`] as ServiceDefinition)[name];
  if (method === undefined) throw new Error(`cannot call ${rpc}: ${folder} does not define it`);
  return method;
}

function loadDefinitions(folder: string): PackageDefinition {
  const files = globSync('ringwatch/v1/{config,ingest,monitor}.proto', { cwd: folder });
  return loadSync(files, {
    includeDirs: [folder],
    longs: Number,
    enums: String,
    bytes: String,
    defaults: true,
  });
}

/** Parses JSON or JSON lines. Other output is meant for people, and yields undefined. */
function parseOutput(text: string): unknown {
  if (text.trim() === '') return undefined;
  return parseJson(text) ?? parseJson(`[${text.trim().replaceAll('\n', ',')}]`);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
