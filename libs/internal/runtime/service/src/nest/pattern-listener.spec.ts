import 'reflect-metadata';
import { Controller, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { EventPattern, MessagePattern } from '@nestjs/microservices';
import { expect, test } from 'vitest';
import { PatternListener } from './pattern-listener.ts';
import type { GuardedRoute, RouteRights } from './route-rights.ts';

@Controller()
class Patterns {
  @MessagePattern('ask')
  ask(): void {}

  @EventPattern('tell')
  tell(_said: unknown): void {}
}

@Module({ controllers: [Patterns] })
class PatternModule {}

async function routesWith(rights: RouteRights): Promise<readonly GuardedRoute[]> {
  const strategy = new PatternListener({ host: '127.0.0.1', port: 0 }, rights);
  const app = await NestFactory.createMicroservice(PatternModule, { strategy, logger: false });
  try {
    await app.listen();
    return strategy.routes;
  } finally {
    await app.close();
  }
}

test('the listener lists the patterns that it serves', async () => {
  expect(await routesWith({ 'PATTERN /ask': 'member', 'PATTERN /tell': 'member' })).toEqual([
    { method: 'PATTERN', url: '/ask', right: 'member' },
    { method: 'PATTERN', url: '/tell', right: 'member' },
  ]);
});

test('startup fails for a pattern that declares no right, or a right that needs a token', async () => {
  await expect(routesWith({ 'PATTERN /ask': 'member' })).rejects.toThrow(
    'PATTERN /tell declares no required right',
  );
  await expect(routesWith({ 'PATTERN /*': 'read' })).rejects.toThrow('PATTERN /ask can be for members only');
});
