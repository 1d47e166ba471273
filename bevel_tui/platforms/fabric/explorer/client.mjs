// A client for the Fabric Gateway SDK (https://hyperledger.github.io/fabric-gateway/), written by bevel-tui connect.
//
//   npm install --prefix . @hyperledger/fabric-gateway@1 @hyperledger/fabric-protos@0.3 @grpc/grpc-js@1    (Node.js 22.12 or later)
//   node client.mjs                                        prints the height of the channel
//   node client.mjs query  CHAINCODE FUNCTION [ARGUMENT]...
//   node client.mjs invoke CHAINCODE FUNCTION [ARGUMENT]...
//   node client.mjs events CHAINCODE                       prints each event, and continues where it has stopped
//
// client.settings names the peer and the identity. The variable CHANNEL chooses another channel, and PEER_ADDRESS another address.
import { createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import * as grpc from '@grpc/grpc-js';
import { checkpointers, connect, hash, signers } from '@hyperledger/fabric-gateway';

const file = (name) => new URL(name, import.meta.url);
const settings = JSON.parse(readFileSync(file('client.settings'), 'utf8'));
const [verb, chaincode, name, ...args] = process.argv.slice(2);
const channel = process.env.CHANNEL ?? settings.chaincodes[chaincode] ?? settings.channel;
const text = (bytes) => new TextDecoder().decode(bytes);

if (verb !== undefined && !(['query', 'invoke'].includes(verb) && name) && !(verb === 'events' && chaincode)) {
  console.error('usage: node client.mjs [query|invoke CHAINCODE FUNCTION [ARGUMENT]... | events CHAINCODE]');
  process.exit(2);
}
if (!existsSync(file(settings.key))) {
  console.error(`Fabric answers only signed calls. Run bevel-tui connect again with: --force --identity ${settings.identity}`);
  process.exit(2);
}
if (settings.note) console.error(settings.note);

// Without a gateway, a pod connects to the peer's Service, and any other machine to a forwarded port.
const usesService = settings.portForward && process.env.KUBERNETES_SERVICE_HOST;
const address = process.env.PEER_ADDRESS ?? (usesService ? settings.service : settings.address);
const client = new grpc.Client(address, grpc.credentials.createSsl(Buffer.from(settings.tlsCa)), {
  'grpc.ssl_target_name_override': settings.host,
  'grpc.max_receive_message_length': 100 * 1024 * 1024, // as the peers; gRPC's default is 4 MiB
  // Pings notice a dead connection. Peers refuse more than one a minute.
  'grpc.keepalive_time_ms': 65_000,
  'grpc.keepalive_timeout_ms': 20_000,
});
const within = (seconds) => () => ({ deadline: Date.now() + seconds * 1000 });
const gateway = connect({
  client,
  identity: { mspId: settings.mspId, credentials: readFileSync(file(settings.certificate)) },
  signer: signers.newPrivateKeySigner(createPrivateKey(readFileSync(file(settings.key)))),
  hash: hash.sha256,
  evaluateOptions: within(30),
  endorseOptions: within(60),
  submitOptions: within(30),
  commitStatusOptions: within(120),
});

// The checkpoint is written after an event is handled. So no event is lost, but a crash can repeat one.
async function followEvents(network) {
  const checkpoint = await checkpointers.file(fileURLToPath(file(`${channel}.${chaincode}.checkpoint`)));
  const lost = [grpc.status.UNAVAILABLE, grpc.status.CANCELLED, grpc.status.INTERNAL, grpc.status.DEADLINE_EXCEEDED];
  for (;;) {
    const events = await network.getChaincodeEvents(chaincode, { checkpoint, startBlock: 0n });
    try {
      for await (const event of events) {
        console.log(`${event.blockNumber} ${event.transactionId} ${event.eventName} ${text(event.payload)}`);
        await checkpoint.checkpointChaincodeEvent(event);
      }
    } catch (error) {
      if (!lost.includes(error.code)) throw error;
      console.error(`connecting again after: ${error.message}`);
    } finally {
      events.close();
    }
    await setTimeout(2000);
  }
}

try {
  const network = gateway.getNetwork(channel);
  if (verb === 'query') {
    console.log(text(await network.getContract(chaincode).evaluateTransaction(name, ...args)));
  } else if (verb === 'events') {
    await followEvents(network);
  } else if (verb === 'invoke') {
    // For private data, add: transientData: { key: 'value' }
    const submitted = await network.getContract(chaincode).submitAsync(name, { arguments: args });
    const status = await submitted.getStatus();
    if (!status.successful) throw new Error(`transaction ${status.transactionId} is invalid: code ${status.code}`);
    console.error(`transaction ${status.transactionId} is in block ${status.blockNumber}`);
    console.log(text(submitted.getResult()));
  } else {
    const { common } = await import('@hyperledger/fabric-protos');
    const info = common.BlockchainInfo.deserializeBinary(await network.getContract('qscc').evaluateTransaction('GetChainInfo', channel));
    console.log(`channel ${channel} has ${info.getHeight()} blocks; chaincodes: ${Object.keys(settings.chaincodes).join(', ') || 'none'}`);
  }
} catch (error) {
  console.error(error.message);
  for (const detail of Array.isArray(error.details) ? error.details : []) console.error(`${detail.mspId} at ${detail.address}: ${detail.message}`);
  if (error.code === grpc.status.UNAVAILABLE) {
    if (address === settings.service) console.error("Check that this pod's namespace is in the preset's pods.client_namespaces.");
    else if (settings.portForward) console.error(`The network has no gateway. First run: ${settings.portForward}`);
  }
  process.exitCode = 1;
} finally {
  gateway.close();
  client.close();
}
