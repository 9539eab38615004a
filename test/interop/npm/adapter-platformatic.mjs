// The adapter of @platformatic/kafka: see ../matrix/README.md.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import process from 'node:process'
import { Admin, Consumer, Producer } from '@platformatic/kafka'

const [verb, broker, name, argument] = process.argv.slice(2)
const { LOGIN_CA, LOGIN_MECHANISM } = process.env
const login = LOGIN_CA && {
  tls: { ca: readFileSync(LOGIN_CA) },
  sasl: { mechanism: LOGIN_MECHANISM, username: 'app', password: 'app-secret' }
}
const base = { clientId: 'adapter', bootstrapBrokers: [broker], timeout: 30000, retries: 20, ...login }
const eager = { sessionTimeout: 20000, rebalanceTimeout: 120000, heartbeatInterval: 300 }
const modes = {
  eager,
  static: { ...eager, groupInstanceId: 'one', sessionTimeout: 120000 },
  consumer: { groupProtocol: 'consumer' }
}

function version() {
  const require = createRequire(import.meta.url)
  console.log(require('./node_modules/@platformatic/kafka/package.json').version)
}

async function produce() {
  const values = Array.from({ length: 100 }, (_, n) => Buffer.from(`${n}`.padStart(500, '0')))
  for (const compression of argument.split(',')) {
    const producer = new Producer({ ...base, idempotent: true, compression })
    const topic = `${name}-${compression}`
    await producer.send({ messages: values.map(value => ({ topic, value })) })
    await producer.close()
  }
}

async function subscribe(mode, autocommit) {
  const consumer = new Consumer({ ...base, ...mode, groupId: name, maxWaitTime: 200, autocommit })
  const start = { mode: 'committed', fallbackMode: 'earliest' }
  return [consumer, await consumer.consume({ topics: [name], ...start })]
}

async function member() {
  const [consumer, stream] = await subscribe(modes[argument], true)
  process.once('SIGTERM', () => consumer.close(true).then(() => process.exit()))
  stream.on('data', message => console.log(`${message.value}`))
}

async function relay() {
  // By default it claims to be producer 0, which Apache Kafka fences after a restart, too.
  const fresh = { producerId: -1n, producerEpoch: -1 }
  const producer = new Producer({ ...base, ...fresh, idempotent: true, transactionalId: name })
  const [consumer, stream] = await subscribe(eager, false)
  for await (const message of stream) {
    const transaction = await producer.beginTransaction()
    await transaction.send({ messages: [{ topic: `${name}-out`, value: message.value }] })
    await transaction.addConsumer(consumer)
    await transaction.addOffset(message)
    if (`${message.value}` === argument) await new Promise(() => console.log('stalled'))
    await transaction.commit()
  }
}

async function admin() {
  const a = new Admin(base)
  const configs = [{ name: 'retention.ms', value: '123456' }]
  const resources = [{ resourceType: 2, resourceName: name }]
  const groups = [name]
  await a.createTopics({ topics: [`${name}-new`], partitions: 2, replicas: 1, configs })
  await a.createPartitions({ topics: [{ name: `${name}-new`, count: 3, assignments: null }] })
  await a.deleteTopics({ topics: [`${name}-old`] })
  console.log('config %j', await a.describeConfigs({ resources }))
  console.log('groups', ...(await a.listGroups()).keys())
  console.log('state', (await a.describeGroups({ groups })).get(name).state)
  const [offsets] = await a.listConsumerGroupOffsets({ groups })
  console.log(`offset ${offsets.topics[0].partitions[0].committedOffset}`)
  await a.deleteGroups({ groups })
  await a.close()
}

await { version, produce, member, relay, admin }[verb]()
