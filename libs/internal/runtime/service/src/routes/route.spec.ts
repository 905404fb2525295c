import { Body, Controller, Get, Module, Param, Query, type Type } from '@nestjs/common';
import { PIPES_METADATA } from '@nestjs/common/constants.js';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { createLogger } from '../create-logger.ts';
import { Lifecycle } from '../lifecycle.ts';
import { Metrics } from '../metrics.ts';
import { bootstrap, type RunningApp } from '../nest/bootstrap.ts';
import { Readiness } from '../readiness.ts';
import { routesOfControllers } from './declared-routes.ts';
import { openApiPaths } from './openapi-paths.ts';
import { Route } from './route.ts';

const params = z.object({ rack: z.coerce.number() });
const query = z.object({ limit: z.coerce.number().default(10) });
const body = z.object({ name: z.string() });
const response = z.looseObject({});

@Controller('api/racks')
class RacksController {
  @Route({ get: ':rack', right: 'read:*', id: 'getRack', summary: 'Reads', params, query, response })
  read(@Param('rack') rack: number, @Query() given: object): object {
    return { rack, ...given };
  }

  @Route({ post: '', right: 'operate', id: 'addRack', summary: 'Adds', query, body })
  add(@Body() _given: object): void {}

  @Route({ get: '', right: 'read', id: 'listRacks', summary: 'Lists', query, validate: 'in-handler' })
  list(@Query() _given: object): void {}
}

@Controller()
class UndeclaredController {
  @Get('secret')
  read(): void {}
}

@Module({})
class App {}

function start(...controllers: Type[]): Promise<RunningApp> {
  const logger = createLogger({ name: 'spec', level: 'silent' });
  const readiness = new Readiness();
  const lifecycle = new Lifecycle({ logger, readiness, exit: () => undefined });
  onTestFinished(async () => {
    await lifecycle.shutdown('test');
  });
  return bootstrap({
    module: { module: App, controllers },
    config: { listen: '127.0.0.1', httpPort: 0 },
    rights: { 'GET /*': 'open' },
    logger,
    lifecycle,
    readiness,
    metrics: new Metrics('test'),
    access: undefined,
  });
}

test('a route requires its declared right, also for HEAD and below a wildcard', async () => {
  const { routes } = await start(RacksController);
  expect(routes).toContainEqual({ method: 'GET', url: '/api/racks/:rack', right: 'read:*' });
  expect(routes).toContainEqual({ method: 'HEAD', url: '/api/racks/:rack', right: 'read:*' });
  expect(routes).toContainEqual({ method: 'POST', url: '/api/racks', right: 'operate' });
});

test('a process with an undeclared handler does not start, even if a wildcard covers the path', async () => {
  const started = start(RacksController, UndeclaredController);
  await expect(started).rejects.toThrow('UndeclaredController.read declares no required right');
});

test('a declaration without a right neither compiles nor loads', () => {
  // @ts-expect-error The right is missing.
  expect(() => Route({ get: '', id: 'bare', summary: 'Reads' })).toThrow('declares no required right');
});

test('a handler receives parsed arguments, and no invalid request', async () => {
  const { http } = await start(RacksController);
  const get = async (path: string): Promise<unknown> => (await fetch(`${http}/api/racks/${path}`)).json();
  expect(await get('7')).toEqual({ rack: 7, limit: 10 });
  expect(await get('x')).toMatchObject({ status: 400, reason: 'request_invalid' });
  expect(await get('7?limit=x')).toMatchObject({ status: 400, reason: 'request_invalid' });
});

test.each([
  { search: 'limit=1', name: 'r7', status: 204 },
  { search: 'limit=1', name: 7, status: 400 },
  { search: 'force=1', name: 'r7', status: 400 },
])('a change with $search and the name $name returns $status', async ({ search, name, status }) => {
  const { http } = await start(RacksController);
  const headers = { 'content-type': 'application/json' };
  const init = { method: 'POST', headers, body: JSON.stringify({ name }) };
  expect((await fetch(`${http}/api/racks?${search}`, init)).status).toBe(status);
});

test('a route that validates in its handler has no pipe', () => {
  const hasPipe = (name: 'read' | 'list'): boolean =>
    Reflect.hasMetadata(PIPES_METADATA, Reflect.get(RacksController.prototype, name));
  expect(hasPipe('read')).toBe(true);
  expect(hasPipe('list')).toBe(false);
});

test('OpenAPI lists each route with its status', () => {
  expect(openApiPaths(routesOfControllers([RacksController]), { problem: response })).toMatchObject({
    '/api/racks/{rack}': { get: { operationId: 'getRack', responses: { 200: {} } } },
    '/api/racks': { get: { operationId: 'listRacks' }, post: { responses: { 204: {} } } },
  });
});
