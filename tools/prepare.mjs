// The `prepare` script, which builds the package when npm installs it from a git URL.
import { prepareCheckout } from './launch/checkout.mjs';

await prepareCheckout();
