import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Fastify from 'fastify';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { addPageRoutes } from './page-routes.ts';

const fastify = Fastify();
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ringwatch-page-'));
  await writeFile(join(folder, 'index.html'), '<script src="./a.js"></script>');
  await addPageRoutes(fastify, folder);
});

afterAll(async () => {
  await fastify.close();
  await rm(folder, { recursive: true });
});

test.each([
  ['/', '', './'],
  ['/cluster?next=/a/b', '', './'],
  ['/hosts/a%2Fb', '', '../'],
  ['/hosts/a/b', '/ops', '../../'],
  ['/', '/ops/ringwatch/', '/ops/ringwatch/'],
  ['/', '//other.example', './'],
  ['/', '/"><b', './'],
])('%s with the forwarded prefix "%s" loads its files from %s', async (url, prefix, root) => {
  const { body } = await fastify.inject({ url, headers: { 'x-forwarded-prefix': prefix } });
  expect(body).toBe(`<script src="${root}a.js"></script>`);
});
