import { Metadata } from '@grpc/grpc-js';
import { HostScope, type Identity, type Right } from '@ringwatch/access';
import type { ClientUse } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { ClientCounts, type FleetViews, type QueryAdmission } from '@ringwatch/query-frontend';
import type { Clients } from '@ringwatch/service';
import { expect, test } from 'vitest';
import { LimitsController } from './limits.controller.ts';
import type { Admission } from './live-adapter.ts';

const identity = (id: string, ...rights: Right[]): Identity => ({
  id,
  name: `client ${id}`,
  role: 'some',
  rights: new Set(rights),
  reports: HostScope.ALL,
  reads: HostScope.ALL,
  configures: new Set(),
  limits: { queries: 4, viewers: 2 },
});
const said = { details: 'connect ECONNREFUSED 10.0.0.1:7102', metadata: new Metadata() };
const unreachable = new Fault('unavailable', said.details, { cause: Object.assign(new Error(), said) });
const atBrokers: ClientUse[] = [
  { client: 'a', name: 'client a', limit: 'reportsPerSecond', used: 10, max: 100 },
  { client: 'b', name: 'client b', limit: 'reportsPerSecond', used: 90, max: 100 },
];

function controllerFor(asks: Identity | undefined) {
  const inFlight = new ClientCounts('queries');
  const viewing = new ClientCounts('viewers');
  const leave = inFlight.enter(identity('a', 'read'));
  inFlight.enter(identity('a', 'read'));
  leave();
  viewing.enter(identity('b', 'read'));
  const queries = { clientUses: async () => ({ uses: atBrokers, missing: [unreachable] }) };
  const controller = new LimitsController(
    { all: { queries } } as unknown as FleetViews,
    { inFlight } as QueryAdmission,
    { viewing } as Admission,
    { identify: () => asks } as unknown as Clients,
  );
  return controller.read({});
}

test('a client sees its own usage on the brokers and the gateway', async () => {
  expect(await controllerFor(identity('a', 'read'))).toEqual({
    uses: [{ client: 'a', name: 'client a', limit: 'queries', used: 1, max: 4 }, atBrokers[0]],
    missing: ['the broker does not answer: connection refused'],
  });
});

test.each([
  ['who may operate', identity('c', 'operate')],
  ['everybody, where there are no rules,', undefined],
])('%s sees all clients, the nearest to its limit first', async (_, asks) => {
  const { uses } = await controllerFor(asks);
  expect(uses.map(({ used, max }) => used / max)).toEqual([0.9, 0.5, 0.25, 0.1]);
});
