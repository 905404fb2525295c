import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { runReadmeExamples, testServer } from '../../../tools/services/index.mjs';

const server = testServer('redis');

test.skipIf(!server.available)('the script example in the README runs on Redis', async () => {
  const replace = {
    'redis://127.0.0.1:6379': server.available ? server.url : '',
    "prefix: 'example'": `prefix: 'readme-${randomUUID()}'`,
  };
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url), { only: [1], replace })).toBe(2);
});
