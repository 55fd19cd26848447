// Runs npm `web-push-testing`, which checks VAPID and decrypts each message. Usage: node server.mjs HOST PORT

import { PushApiModel } from "web-push-testing/src/PushApiModel.js";
import Server from "web-push-testing/src/server.js";

const [host, port] = process.argv.slice(2);
const model = new PushApiModel();
const server = new Server(model, Number(port));
model.notifyUrl = `http://${host}:${port}/notify/`;
// The package listens on every interface.
const listen = server._app.listen.bind(server._app);
server._app.listen = (number, onListening) => listen(number, host, onListening);
server.startServer();
