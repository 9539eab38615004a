foreach name : ['listeners', 'stores', 'mechanisms', 'own_clients', 'own_tokens', 'groups', 'sign_in', 'further_nodes']
  test('login/' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 120)
endforeach
