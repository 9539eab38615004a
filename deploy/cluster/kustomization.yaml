# kubectl apply -k deploy/cluster
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [kubernetes.yaml]
configMapGenerator:
  - name: rollway
    files: [server.properties]
images:
  # Where you have pushed the image of the Dockerfile.
  - {name: rollway, newName: registry.example.org/rollway, newTag: 0.2.0}
