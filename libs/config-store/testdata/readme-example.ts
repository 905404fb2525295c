import { defineNamespace, openConfigStore } from '@ringwatch/config-store';
import { z } from 'zod';

const namespace = defineNamespace({
  prefix: 'shop',
  families: { shipping: z.object({ fee: z.number().min(0) }) },
});
const store = await openConfigStore({
  namespace,
  consul: { url: 'http://127.0.0.1:8500' },
  redisUrl: 'redis://127.0.0.1:6379',
  folder: 'data/shop',
});

const { document } = await store.put('shipping', 'standard', { fee: 5 });
await store.put('shipping', 'standard', { fee: 7 }, { ifVersion: document.version, reason: 'fuel costs' });
await store.rollback('shipping', 'standard', document.version);
console.log((await store.get('shipping', 'standard')).value.fee); // 5

await store.close();
