import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { SourceOfTruth } from './source-of-truth.ts';

test("an issuer's list of roles keeps its order", async () => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv) });
  const roles = [
    ['contractors', 'viewer'],
    ['4711', 'viewer'],
  ];
  const issuers = { 'https://id.example': { audience: 'a', keys: 'https://id.example/keys', roles } };
  const rules = { version: 1 as const, roles: { viewer: ['read'] }, tokens: {}, issuers };
  await writer.put('access', 'rules', rules);
  expect((await kv.get('ringwatch/config/access/rules'))?.value.toString()).toContain(JSON.stringify(roles));
});
