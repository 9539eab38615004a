foreach name : ['listeners', 'stores', 'mechanisms', 'own_clients', 'further_nodes']
  test('login/' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 120)
endforeach
