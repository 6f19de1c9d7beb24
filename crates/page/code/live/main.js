// Starts the live page.

import { start } from '../start.js';
import { listenForKeys } from './keys.js';
import { Session } from './session.js';

const session = new Session();
// For the browser's console, and for tests.
Object.assign(globalThis, { session });

listenForKeys(session);
start(() => session.open());
