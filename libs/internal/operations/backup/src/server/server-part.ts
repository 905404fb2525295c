/** The lines of the parts `secrets` and `server`, described in docs/internals/formats/backup.md. */
import { isAbsolute, normalize } from 'node:path';
import { Failure } from '@ringwatch/operator-client';
import { z } from 'zod';

export const SERVER_CONTENTS = 'settings, targets, receivers and secrets';
export const SERVER_FILES_MAX = 10_000;
export const SERVER_BYTES_MAX = 64 * 1024 * 1024;

const absolutePath = z.string().refine((path) => isAbsolute(path) && normalize(path) === path);
/** A value that starts with a hyphen would be another flag. */
const flagValue = z.string().regex(/^[^-]/);

/** The flags of `ringwatch start` that the original folder followed, but its settings file lacks. */
const layout = z.object({
  data: absolutePath,
  brokers: z.int().min(1),
  isSingle: z.boolean(),
  services: flagValue.optional(),
  listen: z
    .object({
      address: flagValue,
      publicHost: flagValue,
      publicPorts: z.array(z.int()).readonly().optional(),
    })
    .optional(),
});

const file = z.object({
  path: absolutePath,
  /** Set if the file is YAML that names other files. */
  syntax: z.enum(['settings', 'configuration']).optional(),
  content: z.string(),
});

export type ServerLayout = z.output<typeof layout>;
export type Syntax = NonNullable<z.output<typeof file>['syntax']>;

export interface ServerFile {
  readonly path: string;
  readonly syntax?: Syntax | undefined;
  readonly content: Buffer;
}

export interface Server {
  readonly layout: ServerLayout;
  readonly files: readonly ServerFile[];
}

export function encodeServer({ layout, files }: Server): string[] {
  const lines = files.map((one) => ({ ...one, content: one.content.toString('base64') }));
  return [layout, ...lines].map((line) => JSON.stringify(line));
}

/** @throws {Failure} for an invalid line. */
export function decodeServer([first, ...rest]: readonly unknown[]): Server {
  const { data, error } = z
    .object({ layout, files: z.array(file) })
    .safeParse({ layout: first, files: rest });
  if (data === undefined) {
    const field = error.issues[0]?.path.join('.');
    throw new Failure(`cannot read the backup's server files: "${field}" is invalid; use another backup`);
  }
  const files = data.files.map((one) => ({ ...one, content: Buffer.from(one.content, 'base64') }));
  return { layout: data.layout, files };
}
