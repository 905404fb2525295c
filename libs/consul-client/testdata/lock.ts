import { Consul } from '@ringwatch/consul-client';

let newest = 0; // stored by the guarded resource
const write = (text: string, token: number): void => {
  if (token < newest) throw new Error('this holder has lost the lock');
  newest = token;
  console.log(text);
};
const consul = new Consul({ url: 'http://127.0.0.1:8500' });
const lock = await consul.locks.acquire('jobs/nightly'); // waits until the lock is free
write('the report', lock.token);
await lock.release();
await consul.close();
