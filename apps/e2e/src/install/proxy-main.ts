/** Runs a proxy and a webhook. It prints their URLs, and then each notification. Arguments: HOST SERVER. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { ConnectProxy } from './connect-proxy.ts';

const [host = '', server = ''] = process.argv.slice(2);
const proxy = new ConnectProxy(server);
await proxy.listen(host);
const webhook = createServer((request, response) => {
  void text(request).then((body) => {
    console.log(body);
    return response.end();
  });
});
await once(webhook.listen(0, host), 'listening');
console.log(proxy.url, `http://${host}:${(webhook.address() as AddressInfo).port}/`);
