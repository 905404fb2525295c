import { Consul, EmbeddedConsul, serveConsul } from '@ringwatch/consul-client';

const embedded = await EmbeddedConsul.open({ path: 'data/consul' });
await embedded.put('shop/banner', 'Welcome'); // in this process
const served = await serveConsul(embedded); // and over HTTP, on loopback
const consul = new Consul({ url: served.url });
console.log((await consul.kv.get('shop/banner'))?.value.toString());
await consul.close();
await served.close();
await embedded.close();
