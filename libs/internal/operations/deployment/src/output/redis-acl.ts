/** The Redis users. A spec keeps them equal to the lines in docs/operations/redis.md. */
import { hash } from 'node:crypto';

const CONNECT = '+auth +hello +select +ping +client +info';
const NOTIFY = '+xadd +publish +subscribe';

const RULES = {
  'ringwatch-config': [
    '~ringwatch:* resetchannels &ringwatch:*',
    CONNECT,
    '+multi +exec +eval +hget +hgetall +hexists +hset +hdel',
    NOTIFY,
  ],
  'ringwatch-broker': [
    '~monitor:* ~ringwatch:* resetchannels &ringwatch:*',
    CONNECT,
    '+role +wait +multi +exec +eval +evalsha +exists +get +set +append +getrange +strlen',
    '+hget +hgetall +hexists +hmget +hkeys +hset +hdel +pexpire +pttl +unlink',
    '+zadd +zcard +zrange +zrangebyscore +zrem +zremrangebyscore +zrevrange',
    NOTIFY,
  ],
};

export type RedisUser = keyof typeof RULES;

export const CLUSTER_ACL = 'ACL SETUSER ringwatch-broker +cluster|slots +asking +readonly +readwrite';

/** The command has only the password's digest, so it can be handed to the operators of Redis. */
export function formatAclCommand(user: RedisUser, password: string): string {
  return `ACL SETUSER ${user} on #${hash('sha256', password)} ${RULES[user].join(' ')}`;
}
