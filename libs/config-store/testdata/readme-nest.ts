import { Injectable, Module } from '@nestjs/common';
import { ConfigStore, defineNamespace } from '@ringwatch/config-store';
import { ConfigStoreModule } from '@ringwatch/config-store/nest';
import { z } from 'zod';

const families = { shipping: z.object({ fee: z.number().min(0) }) };

@Injectable()
export class ShippingService {
  constructor(private readonly store: ConfigStore<typeof families>) {}

  /** Reads from memory, so it also works during an outage. */
  getFee(method: string): number | undefined {
    return this.store.reader.get('shipping', method).value?.fee;
  }

  async setFee(method: string, fee: number): Promise<void> {
    await this.store.put('shipping', method, { fee });
  }
}

@Module({
  imports: [
    ConfigStoreModule.register({
      namespace: defineNamespace({ prefix: 'shop', families }),
      consul: { url: 'http://127.0.0.1:8500' },
      redisUrl: 'redis://127.0.0.1:6379',
      folder: 'data/shop',
    }),
  ],
  providers: [ShippingService],
})
export class AppModule {}
