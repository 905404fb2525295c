import 'reflect-metadata';
import { Injectable, Module, type DynamicModule } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Consul, EmbeddedConsul, type ServiceGroup, serveConsul } from '../index.ts';
import { ConsulModule, InjectService, type ConsulModuleOptions } from './index.ts';
import { expect, onTestFinished, test } from 'vitest';

function registerFromProvider(options: ConsulModuleOptions): DynamicModule {
  @Module({ providers: [{ provide: 'settings', useValue: options }], exports: ['settings'] })
  class Settings {}
  return ConsulModule.registerAsync({
    imports: [Settings],
    inject: ['settings'],
    useFactory: async (settings: ConsulModuleOptions) => settings,
  });
}

test('registerAsync fails the start for an invalid service', async () => {
  const module = registerFromProvider({ url: 'http://127.0.0.1:1', service: { name: 'a', port: 70_000 } });
  const start = NestFactory.createApplicationContext(module, { logger: false, abortOnError: false });
  await expect(start).rejects.toMatchObject({ code: 'invalid_argument' });
});

test.each([
  ['register', ConsulModule.register],
  ['registerAsync', registerFromProvider],
])(
  'with %s, an application is registered while it runs, and can call other services',
  async (_, register) => {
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
      imports: [register({ url, service: { name: 'orders', port: 80 } }), ConsulModule.discover('billing')],
      providers: [Orders],
    })
    class App {}

    const app = await NestFactory.createApplicationContext(App, { logger: false });
    expect(await app.get(Orders).bill()).toBe(7);
    const found = async (): Promise<number> => (await consul.discovery.find('orders')).instances.length;
    await expect.poll(found).toBe(1);
    await app.close();
    expect(await found()).toBe(0);
  },
);
