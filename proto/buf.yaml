version: v2
lint:
  use: [DEFAULT] # the buf of script/grpc lacks its later name, STANDARD
breaking:
  use: [FILE]
