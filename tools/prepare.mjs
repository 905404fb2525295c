// The `prepare` script, which builds the package when npm installs it from a git URL.
import { prepareCheckout } from './launch/checkout.mjs';

// These caches are outside the checkout and keyed by its path, so they would outlast npm's temporary clone.
process.env.NX_SKIP_NATIVE_FILE_CACHE = 'true';
process.env.NODE_DISABLE_COMPILE_CACHE = '1';
await prepareCheckout();
