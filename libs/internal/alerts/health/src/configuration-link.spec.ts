import { expect, test } from 'vitest';
import { describeUnconfigured } from './configuration-link.ts';

const CONSUL = 'http://user:secret@consul:8500';
const EMPTY = { sources: ['source'], documents: [] };
const FILLED = { sources: ['source'], documents: ['document'] };

test.each([
  ['no source', undefined, { sources: [], documents: [] }, false, /; set --consul-url/],
  ['only the address for its reports', undefined, { sources: [], documents: [] }, true, /; set --consul-url/],
  ['an empty Redis copy', undefined, EMPTY, false, /; set --consul-url/],
  ['a Consul that no config-sync uses', CONSUL, EMPTY, false, /at http:\/\/consul:8500; start config-sync/],
])('a process with %s is unconfigured', (_, consulUrl, reader, knowsConfigSync, remedy) => {
  expect(describeUnconfigured({ consulUrl, reader, knowsConfigSync })).toMatch(remedy);
});

test.each([
  ['the empty store of a config-sync', CONSUL, EMPTY, true],
  ['documents in Consul', CONSUL, FILLED, false],
  ['documents in the Redis copy', undefined, FILLED, false],
])('a process with %s is configured', (_, consulUrl, reader, knowsConfigSync) => {
  expect(describeUnconfigured({ consulUrl, reader, knowsConfigSync })).toBeUndefined();
});
