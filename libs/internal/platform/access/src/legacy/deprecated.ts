/** Previous names of renamed exports. */
import { TokenBucket } from '@ringwatch/kernel';
import { formatSessionKeys } from '../session-keys.ts';
import { extractToken, formatToken, hashSecret, isJwt, parseToken } from '../token.ts';

/** @deprecated Use {@link TokenBucket} of `@ringwatch/kernel`. */
export const Meter = TokenBucket;
/** @deprecated Use {@link TokenBucket} of `@ringwatch/kernel`. */
export type Meter = TokenBucket;
/** @deprecated Use {@link formatToken}. */
export const tokenOf = formatToken;
/** @deprecated Use {@link parseToken}. */
export const partsOf = parseToken;
/** @deprecated Use {@link hashSecret}. */
export const hashOf = hashSecret;
/** @deprecated Use {@link extractToken}. */
export const tokenIn = extractToken;
/** @deprecated Use {@link isJwt}. */
export const isSigned = isJwt;
/** @deprecated Use {@link formatSessionKeys}. */
export const sessionKeysText = formatSessionKeys;
