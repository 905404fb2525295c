import 'reflect-metadata';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Consul, EmbeddedConsul, type ServiceGroup, serveConsul } from '../index.ts';
import { ConsulModule, InjectService } from './index.ts';
import { expect, onTestFinished, test } from 'vitest';

test('an application is registered while it runs, and can call other services', async () => {
  const embedded = await EmbeddedConsul.open();
  const { url, close } = await serveConsul(embedded);
  const consul = new Consul({ url });
  onTestFinished(async () => {
    await consul.close();
    await close();
    await embedded.close();
  });
  await consul.services.register({ name: 'billing', port: 7 });

  @Injectable()
  class Orders {
    constructor(@InjectService('billing') private readonly billing: ServiceGroup) {}
    bill(): Promise<number> {
      return this.billing.call(async ({ port }) => port);
    }
  }
  @Module({
    imports: [
      ConsulModule.register({ url, service: { name: 'orders', port: 80 } }),
      ConsulModule.discover('billing'),
    ],
    providers: [Orders],
  })
  class App {}

  const app = await NestFactory.createApplicationContext(App, { logger: false });
  expect(await app.get(Orders).bill()).toBe(7);
  const found = async (): Promise<number> => (await consul.discovery.find('orders')).instances.length;
  await expect.poll(found).toBe(1);
  await app.close();
  expect(await found()).toBe(0);
});
